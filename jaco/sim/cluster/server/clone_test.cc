// Tests a cloned data directory where both servers run. The two processes have
// the same ID, and only one of them may count. Every acknowledged entry must be
// on a majority of the real servers.
//
//   JACO_SEEDS=1..5000 bazel run //jaco/sim/cluster/server:clone_test

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/auth/token/tokens.h"
#include "jaco/base/error.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/membership/leave_service.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/raft/checking/invariants.h"
#include "jaco/sim/cluster/server/testing/seeds.h"
#include "jaco/sim/cluster/server/testing/test_cluster.h"

namespace jaco::server {
namespace {

using ::testing::HasSubstr;

constexpr NodeNumber kClone = kNodes;

class CloneTest : public ClusterTest {
 protected:
  // Starts another machine from a copy of the node's current disk.
  void Clone(NodeNumber node) {
    files_[kClone] = files_[node]->Clone();
    Start(kClone);
  }

  // Returns the number of servers that have persisted the entry, excluding the
  // clone.
  int Copies(raft::LogIndex index) {
    int copies = 0;
    for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers_);
         ++node) {
      if (Durable(node) >= index) ++copies;
    }
    return copies;
  }
  raft::LogIndex Durable(NodeNumber node) {
    const auto process = processes_.find(node);
    const raft::Raft* raft =
        process == processes_.end() ? nullptr : process->second->server.raft();
    return raft == nullptr ? durable_[node] : raft::Observe(*raft).durable;
  }
  void Crash(NodeNumber node) {
    durable_[node] = Durable(node);
    PowerLoss(node);
  }
  // Writes through the current leader, even if that is the clone.
  void Write() {
    const NodeNumber leader = Leader();
    if (leader == 0) return;
    const std::string name = absl::StrCat("w", ++issued_);
    At(leader).Get<Tokens>().Issue(
        {}, {.identity = name},
        [this, name](const absl::StatusOr<IssueTokenResponse>& response) {
          if (!response.ok()) return;
          acknowledged_.insert(name);
          EXPECT_GT(2 * Copies(raft::LogIndex(response->index)), servers_)
              << name << " at index " << response->index;
        });
  }

  int servers_ = 3;
  std::map<NodeNumber, raft::LogIndex> durable_;  // For servers that are down.
};

TEST_F(CloneTest, TheCloneIsRefusedAndEverybodySaysSo) {
  Found(3);
  Clone(3);
  Run(Seconds(4));
  for (const NodeNumber node : {1, 2}) {
    const StatusResponse status = At(node).Get<ClusterApi>().Status();
    ASSERT_EQ(status.conflicts.size(), 1u) << int{node};
    EXPECT_THAT(
        status.conflicts[0],
        HasSubstr("two servers run as n3: the one at node 3 is accepted, "
                  "the one at node 9 is refused"));
  }
  EXPECT_TRUE(At(3).Get<ClusterApi>().Status().conflicts.empty());
  ASSERT_EQ(At(kClone).Get<ClusterApi>().Status().conflicts.size(), 1u);
  EXPECT_THAT(
      At(kClone).Get<ClusterApi>().Status().conflicts[0],
      HasSubstr("another server runs with the same identity at node 3"));
  std::optional<AutopilotHealth> health;
  At(1).Get<OperatorApi>().Health({},
                                  [&](const auto& said) { health = *said; });
  Run(Seconds(1));
  ASSERT_TRUE(health.has_value());
  EXPECT_FALSE(health->healthy);
  for (const ServerHealth& server : health->servers) {
    EXPECT_EQ(server.healthy, server.id != 3);
    EXPECT_EQ(server.conflict.empty(), server.id != 3);
  }
  // Stop the clone.
  PowerLoss(kClone);
  Run(Seconds(31));
  EXPECT_TRUE(At(1).Get<ClusterApi>().Status().conflicts.empty());
}

// A sole voter needs no other server to become leader and commit.
TEST_F(CloneTest, TheCloneOfTheOnlyVoterAcknowledgesNothing) {
  policy_ = true;
  Found(1);
  Start(2);
  At(2).Join(raft::NodeId(2), [](const absl::Status& status) {
    EXPECT_TRUE(status.ok()) << status;
  });
  Run(Milliseconds(100));
  At(1).Get<LeaveService>().Add(
      raft::NodeId(2), "n2", AddressOf(2),
      [](const absl::Status& s) { EXPECT_TRUE(s.ok()) << s; });
  Run(Seconds(1));
  Clone(1);
  Run(Seconds(4));
  ASSERT_EQ(At(kClone).raft()->role(), raft::Role::kLeader);
  std::string said;
  At(kClone).Get<Tokens>().Issue(
      {}, {.identity = "lost"}, [&](const auto& response) {
        said = std::string(ErrorCodeName(CodeOf(response.status())));
      });
  Run(Seconds(1));
  EXPECT_EQ(said, "conflict");
  At(1).Get<Tokens>().Issue({}, {.identity = "kept"},
                            [&](const auto& response) {
                              EXPECT_TRUE(response.ok()) << response.status();
                            });
  Run(Seconds(1));
  EXPECT_EQ(TokensAt(2).size(), TokensAt(1).size());
}

TEST_F(CloneTest, AServerThatRestartsIsNoClone) {
  Found(3);
  for (int i = 0; i < 5; ++i) {
    PowerLoss(3);
    Start(3);
    Run(Seconds(1));
    EXPECT_TRUE(At(1).Get<ClusterApi>().Status().conflicts.empty());
    EXPECT_TRUE(At(3).Get<ClusterApi>().Status().conflicts.empty());
    EXPECT_EQ(At(3).raft()->last(), At(1).raft()->last());
  }
}

// With one of three servers down, a majority needs both of the others. One
// server and its clone are not enough.
TEST_F(CloneTest, ACloneMakesNoMajority) {
  Found(3);
  Clone(3);
  Run(Seconds(3));
  Crash(3);
  Crash(2);
  Run(Seconds(10));
  EXPECT_EQ(Leader(), 0);
  Start(2);
  Run(Seconds(3));
  Write();
  Run(Seconds(1));
  EXPECT_EQ(acknowledged_.size(), 1u);
}

class CloneSwarmTest : public CloneTest {
 protected:
  void RunSeed(uint64_t seed) {
    NewDisks(seed);
    durable_.clear();
    Run(Seconds(2));
    prng_ = Prng(seed);
    servers_ = prng_.Chance(1, 2) ? 3 : 5;
    Found(servers_);
    for (int i = 0; i < 10; ++i) Strike(0);
    Heal();
    const auto cloned = static_cast<NodeNumber>(prng_.Between(1, servers_));
    if (prng_.Chance(1, 2)) {
      Crash(cloned);
      Start(cloned);
    }
    Clone(cloned);
    // Spare the cloned server at first. If it crashed before its peers saw both
    // it and the clone, the clone would replace it.
    for (int i = 0; i < 30; ++i) Strike(cloned);
    Run(Seconds(2));
    for (int i = 0; i < 60; ++i) Strike(0);
    Heal();
    Run(Seconds(10));
    ExpectAllThere();
  }

 private:
  void Strike(NodeNumber spared) {
    const auto node = static_cast<NodeNumber>(prng_.Between(1, servers_));
    Write();
    Run(prng_.Between(Milliseconds(1), Milliseconds(150)));
    if (!prng_.Chance(1, 3) || node == spared) return;
    if (!processes_.contains(node)) return Start(node);
    // Keep a majority running.
    if (2 * (Down() + 1) < servers_) Crash(node);
  }
  int Down() const {
    int down = 0;
    for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers_);
         ++node) {
      if (!processes_.contains(node)) ++down;
    }
    return down;
  }
  void Heal() {
    for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers_);
         ++node) {
      if (!processes_.contains(node)) Start(node);
    }
    Run(Seconds(5));
  }
  void ExpectAllThere() {
    const NodeNumber leader = Leader();
    ASSERT_NE(leader, 0);
    ASSERT_NE(leader, kClone);
    const std::vector<std::string> there = TokensAt(leader);
    const std::set<std::string> tokens(there.begin(), there.end());
    for (const std::string& name : acknowledged_) {
      EXPECT_TRUE(tokens.contains(name)) << name;
    }
    EXPECT_GT(acknowledged_.size(), 20u);
  }
};

TEST_F(CloneSwarmTest, WhatIsAcknowledgedIsOnAMajorityOfRealServers) {
  const auto [first, last] = sim::SeedsToRun({1, 60});
  for (uint64_t seed = first; seed <= last; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    RunSeed(seed);
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace jaco::server
