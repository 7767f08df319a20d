#include "jaco/cluster/cli/cluster_output.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/cluster/cluster_api.h"

namespace jaco::cmd {

namespace {

TEST(ClusterOutputTest, Init) {
  EXPECT_EQ(FormatInit({"7d4f", "2b1c"}),
            "Cluster initialized.\n"
            "  cluster_id:     7d4f\n"
            "  operator_token: 2b1c\n"
            "\n"
            "Save the operator token now — it cannot be recovered.\n");
}

TEST(ClusterOutputTest, StatusUninitialized) {
  EXPECT_EQ(FormatStatus({}),
            "Status:    uninitialized\n"
            "\n"
            "Run `jaco cluster init` to start a new cluster,\n"
            "or `jaco node join` to join an existing one.\n");
}

TEST(ClusterOutputTest, Status) {
  server::StatusResponse response;
  response.initialized = true;
  response.lifecycle = server::Lifecycle::kMember;
  response.leader = "node-1";
  response.raft_index = 6210;
  response.nodes = {{"node-1", "10.0.0.5:7001", "READY", "VOTER"},
                    {"node-4", "10.0.0.8:7001", "READY", "NONVOTER"}};
  EXPECT_EQ(FormatStatus(response),
            "Status:     initialized\n"
            "Leader:     node-1\n"
            "Raft index: 6210\n"
            "Nodes (2):\n"
            "  - node-1 @ 10.0.0.5:7001 [READY, VOTER]\n"
            "  - node-4 @ 10.0.0.8:7001 [READY, NONVOTER]\n");
  response.leader = "";
  response.nodes = {{"node-1", "a:1", "READY", "?"}};
  EXPECT_EQ(FormatStatus(response),
            "Status:     initialized\n"
            "Leader:     (no leader elected)\n"
            "Raft index: 6210\n"
            "Nodes (1):\n"
            "  - node-1 @ a:1 [READY, ?]\n");
}

TEST(ClusterOutputTest, StatusWithoutAQuorum) {
  server::StatusResponse response;
  response.initialized = true;
  response.lifecycle = server::Lifecycle::kMember;
  response.raft_index = 12;
  response.as_of_index = 12;
  response.leaderless = "no leader for 42 s; n-2 does not answer";
  response.conflicts = {"two servers run as n-1: ..."};
  response.nodes = {{"n-1", "a:1", "READY", "?", "1.0", 2},
                    {"n-2", "a:2", "READY", "?", "", 0, 7, 3}};
  response.nodes[1].down_for = absl::Minutes(3);
  EXPECT_EQ(FormatStatus(response),
            "Status:     initialized\n"
            "Leader:     (no leader elected)\n"
            "Raft index: 12\n"
            "Waiting:    no leader for 42 s; n-2 does not answer\n"
            "Conflict:   two servers run as n-1: ...\n"
            "Nodes (2), as of index 12, before this server heard from a "
            "leader:\n"
            "  - n-1 @ a:1 [READY, ?]\n"
            "  - n-2 @ a:2 [READY, ?, down for 3 min]\n");
  EXPECT_EQ(FormatNodes(response),
            "n-1\ta:1\tNODE_STATUS_READY\t1.0\t2\tup\n"
            "n-2\ta:2\tNODE_STATUS_READY\t-\t0\tdown for 3 min\n");
  EXPECT_THAT(FormatServers(response), ::testing::HasSubstr("  failed  "));
}

TEST(ClusterOutputTest, StatusInBetween) {
  server::StatusResponse response;
  response.lifecycle = server::Lifecycle::kStarting;
  EXPECT_EQ(FormatStatus(response), "Status:    starting\n");
  response.bootstrap = "waiting for a cluster to join";
  response.lifecycle = server::Lifecycle::kJoining;
  EXPECT_EQ(FormatStatus(response), "Status:    joining\n");
  // A removed server that joins again still has its old cluster's state.
  response.initialized = true;
  EXPECT_EQ(FormatStatus(response), "Status:    joining\n");
  response.lifecycle = server::Lifecycle::kRecovering;
  EXPECT_EQ(FormatStatus(response), "Status:    recovering\n");
}

TEST(ClusterOutputTest, StatusOfAServerThatWasRemoved) {
  server::StatusResponse response;
  response.lifecycle = server::Lifecycle::kRemoved;
  response.initialized = true;
  EXPECT_EQ(
      FormatStatus(response),
      "Status:     removed\n"
      "\n"
      "This server was removed from its cluster before it finished joining.\n"
      "Run `jaco node join` to make it a node again.\n");
  response.cluster_name = "demo";
  EXPECT_EQ(FormatStatus(response),
            "Status:     removed\n"
            "\n"
            "This server was removed from cluster demo. It keeps its data and "
            "accepts no writes.\n"
            "Run `jaco node join` to make it a node again.\n");
}

TEST(ClusterOutputTest, StatusOfAServerThatLooksForACluster) {
  server::StatusResponse response;
  response.lifecycle = server::Lifecycle::kUninitialized;
  response.bootstrap = "waiting for servers, 2 of 3 are here";
  EXPECT_EQ(FormatStatus(response),
            "Status:    uninitialized\n"
            "Bootstrap: waiting for servers, 2 of 3 are here\n");
}

TEST(ClusterOutputTest, StatusSaysThatTheAuthorityEnds) {
  server::StatusResponse response;
  response.initialized = true;
  response.lifecycle = server::Lifecycle::kMember;
  response.leader = "node-1";
  response.authority_end = "expires on 2036-11-22";
  EXPECT_EQ(FormatStatus(response),
            "Status:     initialized\n"
            "Leader:     node-1\n"
            "Raft index: 0\n"
            "Authority:  expires on 2036-11-22\n"
            "Nodes (0):\n");
}

TEST(ClusterOutputTest, StatusSaysThatTheCertificateIsNotGood) {
  server::StatusResponse response;
  response.initialized = true;
  response.lifecycle = server::Lifecycle::kMember;
  response.certificate = "is good from 2026-01-01 to 2026-12-31 only";
  EXPECT_EQ(FormatStatus(response),
            "Status:     initialized\n"
            "Leader:     (no leader elected)\n"
            "Raft index: 0\n"
            "Certificate: is good from 2026-01-01 to 2026-12-31 only\n"
            "Nodes (0):\n");
}

TEST(ClusterOutputTest, StatusOfAServerThatWaitsForItsLeader) {
  server::StatusResponse response;
  response.lifecycle = server::Lifecycle::kMember;
  response.initialized = true;
  response.joining = "10.0.0.5:7000 has admitted this server";
  EXPECT_EQ(FormatStatus(response),
            "Status:     joining\n"
            "Joining:    10.0.0.5:7000 has admitted this server\n");
}

TEST(ClusterOutputTest, Servers) {
  server::StatusResponse response;
  response.node_name = "node-1";
  response.leader = "node-2";
  response.nodes = {
      {"node-1", "10.0.0.5:7001", "READY", "VOTER", "0.9.1"},
      {"node-2", "[::1]:7001", "ISOLATION_UNAVAILABLE", "?"},
      {"node-3", "10.0.0.7:7001", "LEAVING", "NONVOTER", "0.9.2"}};
  EXPECT_EQ(
      FormatServers(response),
      "Name           Address   Port  Status   Leader  Raft Version  Build  "
      "Datacenter  Region\n"
      "node-1.global  10.0.0.5  7001  alive    false   3             0.9.1  "
      "dc1         global\n"
      "node-2.global  ::1       7001  failed   true    3             -      "
      "dc1         global\n"
      "node-3.global  10.0.0.7  7001  leaving  false   3             0.9.2  "
      "dc1         global\n");
  EXPECT_EQ(FormatJoinedServers({2, ""}), "Joined 2 servers successfully\n");
  EXPECT_EQ(FormatJoinedServers({0, "failed joining: x"}),
            "Error joining: failed joining: x\n");
}

}  // namespace

}  // namespace jaco::cmd
