#include "jaco/ops/integrity/digest_vote.h"

#include <vector>

#include "gtest/gtest.h"
#include "jaco/base/hash.h"
#include "jaco/kv/service/digest_history.h"
#include "jaco/raft/types.h"

namespace jaco::server {
namespace {

constexpr Hash128 kA{.low = 1};
constexpr Hash128 kB{.low = 2};
constexpr Hash128 kC{.high = 1};

TEST(DigestVoteTest, OutvotingRequiresMajorityOfAllParticipants) {
  EXPECT_EQ(CountVotes(kA, {kA, kB, kB}, 3), VoteResult::kOutvoted);
  EXPECT_EQ(CountVotes(kA, {kB, kB}, 3), VoteResult::kOutvoted);
  EXPECT_EQ(CountVotes(kA, {kA, kB, kB}, 5), VoteResult::kNoMajority);
  EXPECT_EQ(CountVotes(kA, {kA, kB, kC}, 3), VoteResult::kNoMajority);
  EXPECT_EQ(CountVotes(kA, {kA, kB}, 2), VoteResult::kNoMajority);
  EXPECT_EQ(CountVotes(kA, {kA, kA, kB, kB}, 4), VoteResult::kNoMajority);
}

TEST(DigestVoteTest, MissingDigestsAreNoDisagreement) {
  EXPECT_EQ(CountVotes(kA, {kB, kA, kA}, 3), VoteResult::kAgreed);
  EXPECT_EQ(CountVotes(kA, {kA}, 1), VoteResult::kAgreed);
  EXPECT_EQ(CountVotes(kA, {kA}, 3), VoteResult::kInconclusive);
  EXPECT_EQ(CountVotes(kA, {}, 3), VoteResult::kInconclusive);
}

TEST(DigestVoteTest, NonvotersOnlyCountBesideFewVoters) {
  using raft::NodeId;
  raft::Configuration members;
  members.voters = {NodeId(1)};
  members.learners = {NodeId(4)};
  EXPECT_EQ(PanelOf(members), (std::vector{NodeId(1), NodeId(4)}));
  members.voters = {NodeId(1), NodeId(2), NodeId(3)};
  EXPECT_EQ(PanelOf(members), members.voters);
}

TEST(DigestHistoryTest, ADigestHoldsUntilTheNextOne) {
  using raft::LogIndex;
  DigestHistory history;
  history.Record(LogIndex(5), kA);
  history.Record(LogIndex(8), kB);
  EXPECT_EQ(history.At(LogIndex(4)), std::nullopt);
  EXPECT_EQ(history.At(LogIndex(7)), kA);
  EXPECT_EQ(history.At(LogIndex(8)), kB);
  for (size_t i = 1; i < DigestHistory::kDigestsMax; ++i) {
    history.Record(LogIndex(8 + i), kC);
  }
  EXPECT_EQ(history.At(LogIndex(7)), std::nullopt);
  EXPECT_EQ(history.At(LogIndex(8)), kB);
}

}  // namespace
}  // namespace jaco::server
