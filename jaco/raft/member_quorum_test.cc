#include "jaco/raft/member_quorum.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "gtest/gtest.h"
#include "jaco/raft/checking/learner_cluster.h"
#include "jaco/raft/raft.h"

namespace jaco::raft {
namespace {

void CountAllMembers(LearnerCluster& cluster) {
  Raft& leader = cluster.At(1);
  leader.SetMemberQuorum(cluster.now(), {leader.configuration().Members()});
}

// Returns the largest number of uncommitted entries at one write per tick.
uint64_t WorstCommitLag(LearnerCluster& cluster) {
  cluster.Run(Milliseconds(300), 1);
  uint64_t worst = 0;
  for (int i = 0; i < 200; ++i) {
    cluster.Run(LearnerCluster::kTick, 1);
    worst =
        std::max(worst, cluster.At(1).last().index - cluster.At(1).commit());
  }
  return worst;
}

TEST(MemberQuorumTest, JoiningServersHelpButAreNotRequired) {
  const Configuration configuration{.voters = {NodeId(1)},
                                    .learners = {NodeId(2), NodeId(3)}};
  const auto only_first = [](NodeId id) { return id == NodeId(1); };
  const MemberQuorum one{{NodeId(1)}, {NodeId(2), NodeId(3)}};
  EXPECT_TRUE(one.IsMet(configuration, only_first));
  const MemberQuorum two{{NodeId(1), NodeId(2)}, {NodeId(3)}};
  EXPECT_FALSE(two.IsMet(configuration, only_first));
  EXPECT_TRUE(
      two.IsMet(configuration, [](NodeId id) { return id != NodeId(2); }));
}

TEST(MemberQuorumTest, NeedsBothMajorities) {
  // Cuts off either all four learners or both other voters.
  for (const bool cut_learners : {true, false}) {
    LearnerCluster cluster(4, /*may_relay=*/false);
    CountAllMembers(cluster);
    cluster.SetFilter([cut_learners](NodeId from, const OutgoingMessage&) {
      return from == NodeId(1) ||
             (from.value() >= LearnerCluster::kFirstLearner) != cut_learners;
    });
    const LogIndex before = cluster.At(1).commit();
    cluster.Run(Milliseconds(50), 1);
    EXPECT_EQ(cluster.At(1).commit(), before);
    cluster.SetFilter(nullptr);
    cluster.Run(Milliseconds(200));
    EXPECT_EQ(cluster.At(1).commit(), before + 50);
  }
}

TEST(MemberQuorumTest, LingerAndRelaysAddNoLatency) {
  for (const size_t learners : {1, 9}) {
    LearnerCluster cluster(learners, /*may_relay=*/true);
    const uint64_t without = WorstCommitLag(cluster);
    CountAllMembers(cluster);
    EXPECT_EQ(WorstCommitLag(cluster), without) << learners;
  }
}

}  // namespace
}  // namespace jaco::raft
