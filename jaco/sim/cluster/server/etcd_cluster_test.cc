// Tests how etcd clients see a cluster of real servers.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/app/server_cluster.h"
#include "jaco/auth/role/role_service.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/env/seeded_entropy.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/server/testing/test_cluster.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class EtcdClusterTest : public ClusterTest {
 protected:
  EtcdClusterTest() {
    policy_ = true;
    Found(3);
    // The third server advertises no URLs.
    for (NodeNumber node = 1; node <= 2; ++node) {
      const std::string host = absl::StrCat("http://10.0.0.", int{node});
      At(node).SetEtcdUrls({.clients = {"http://0.0.0.0:2379", host + ":4001"},
                            .peers = {host + ":2380"}});
    }
    Run(Seconds(3));
    leader_ = Leader();
    follower_ = leader_ == 1 ? 2 : 1;
  }

  ServerCluster ClusterOf(NodeNumber node) {
    return {&At(node), &entropy_, {.election_timeout = Milliseconds(300)}};
  }

  auto Keep(std::optional<absl::Status>* result) {
    return [result](absl::Status status) { *result = std::move(status); };
  }

  NodeNumber leader_ = 0;
  NodeNumber follower_ = 0;
  env::SeededEntropy entropy_;
};

TEST_F(EtcdClusterTest, AServerStartsUntilALeaderHasConfirmedItsLog) {
  EXPECT_FALSE(ClusterOf(1).is_starting());
  for (const NodeNumber node : {1, 2, 3}) PowerLoss(node);
  Start(1);
  Run(Seconds(5));
  EXPECT_TRUE(ClusterOf(1).is_starting());
  Start(2);
  Run(Seconds(5));
  EXPECT_FALSE(ClusterOf(1).is_starting());
  PowerLoss(2);
  Run(Seconds(5));
  EXPECT_FALSE(ClusterOf(1).is_starting());
}

TEST_F(EtcdClusterTest, NamesMembersAndTheirUrls) {
  const ServerCluster cluster = ClusterOf(follower_);
  EXPECT_EQ(cluster.self(), follower_);
  EXPECT_EQ(cluster.leader(), leader_);
  EXPECT_GT(cluster.raft().commit_index, 0);
  const EtcdCluster::Members members = cluster.members();
  ASSERT_EQ(members.size(), 3);
  for (NodeNumber node = 1; node <= 3; ++node) {
    const etcdserverpb::Member& member = members[node - 1];
    EXPECT_EQ(member.id(), node);
    EXPECT_EQ(member.name(), absl::StrCat("n", int{node}));
    EXPECT_THAT(
        member.peerurls(),
        ElementsAre(node == 3
                        ? absl::StrCat("https://", AddressOf(node))
                        : absl::StrCat("http://10.0.0.", int{node}, ":2380")));
    EXPECT_EQ(member.clienturls(0),
              absl::StrCat("http://10.0.0.", int{node}, ":2379"));
  }
  const int other = 3 - follower_;
  EXPECT_THAT(members[other - 1].clienturls(),
              ElementsAre(absl::StrCat("http://10.0.0.", other, ":2379"),
                          absl::StrCat("http://10.0.0.", other, ":4001")));
}

// Member 2 joins after it was announced with MemberAdd.
TEST_F(EtcdClusterTest, AServerTakesThePlaceThatWasHeldForIt) {
  ServerCluster cluster = ClusterOf(leader_);
  etcdserverpb::Member member;
  member.add_peerurls("http://10.0.0.9:2380");
  std::optional<absl::StatusOr<etcdserverpb::Member>> added;
  cluster.AddMember(member, [&](auto result) { added = std::move(result); });
  Run(Seconds(2));
  ASSERT_TRUE(added.has_value() && added->ok());
  const auto& nodes = At(leader_).state().nodes();
  ASSERT_EQ(nodes.size(), 4);
  At(2).SetEtcdUrls(
      {.clients = {"http://10.0.0.9:2379"}, .peers = {"http://10.0.0.9:2380"}});
  Run(Seconds(5));
  EXPECT_EQ(nodes.size(), 3);
}

TEST_F(EtcdClusterTest, RaisesAlarmsForAll) {
  ServerCluster cluster = ClusterOf(follower_);
  etcdserverpb::AlarmMember alarm;
  alarm.set_memberid(follower_);
  alarm.set_alarm(etcdserverpb::NOSPACE);
  std::optional<absl::Status> done;
  cluster.SetAlarm(alarm, true, Keep(&done));
  Run(Seconds(1));
  EXPECT_EQ(done, absl::OkStatus());
  ASSERT_EQ(ClusterOf(leader_).alarms().size(), 1);
  EXPECT_EQ(ClusterOf(leader_).alarms()[0].memberid(), follower_);
  cluster.SetAlarm(alarm, false, Keep(&done));
  Run(Seconds(1));
  EXPECT_THAT(ClusterOf(leader_).alarms(), IsEmpty());
}

TEST_F(EtcdClusterTest, MovesTheLeaderAndRemovesMembers) {
  ServerCluster cluster = ClusterOf(leader_);
  std::optional<absl::Status> done;
  cluster.MoveLeader(follower_, Keep(&done));
  Run(Seconds(2));
  EXPECT_EQ(done, absl::OkStatus());
  EXPECT_EQ(cluster.leader(), follower_);

  cluster.RemoveMember(77, Keep(&done));
  Run(Seconds(1));
  EXPECT_EQ(etcd::ErrorOf(*done), etcd::Error::kMemberNotFound);
}

TEST_F(EtcdClusterTest, ChangesAccountsEverywhere) {
  auto& accounts = At(follower_).Get<RoleService>();
  fsm::KeyAccessChange change;
  change.set_add_role("r");
  std::optional<absl::Status> done;
  accounts.Change("user:ann", std::move(change), Keep(&done));
  Run(Seconds(1));
  EXPECT_EQ(done, absl::OkStatus());
  const fsm::ClusterState& state = At(leader_).state();
  EXPECT_TRUE(state.Get<fsm::RoleState>().roles().contains("r"));
  EXPECT_EQ(state.audit().back().identity(), "user:ann");
}

}  // namespace
}  // namespace jaco::server
