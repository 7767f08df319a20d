#include <cstddef>
#include <memory>
#include <variant>

#include "gtest/gtest.h"
#include "jaco/raft/checking/learner_cluster.h"
#include "jaco/raft/raft.h"

namespace jaco::raft {
namespace {

// The first learner is the head of a relay branch.
constexpr NodeId kHead(LearnerCluster::kFirstLearner);
// The maximum lag of a relayed learner, in entries, at one write per tick.
constexpr uint64_t kLag = 40;

size_t EntriesIn(const Message& message) {
  if (const auto* relay = std::get_if<Relay>(&message)) {
    return relay->entries.size();
  }
  const auto* append = std::get_if<AppendEntriesRequest>(&message);
  return append == nullptr ? 0 : append->entries.size();
}

// Returns the average number of times that the leader sends each entry.
double CopiesByLeader(LearnerCluster& crowd) {
  constexpr int kWrites = 500;
  crowd.Run(Milliseconds(100));
  size_t entries = 0;
  crowd.SetFilter([&](NodeId from, const OutgoingMessage& sent) {
    if (from == NodeId(1)) entries += EntriesIn(sent.message);
    return true;
  });
  crowd.Run(LearnerCluster::kTick * kWrites, 1);
  crowd.Run(LearnerCluster::kTick * kLag);
  crowd.SetFilter(nullptr);
  EXPECT_EQ(crowd.CountBehind(0), 0);
  return static_cast<double>(entries) / kWrites;
}

TEST(RelayTest, AThousandLearnersCostTheLeaderAsManyCopiesAsFour) {
  for (const size_t learners : {4, 60, 1000}) {
    LearnerCluster crowd(learners, /*may_relay=*/true);
    EXPECT_EQ(CopiesByLeader(crowd), 2 + 4) << learners;
  }
}

TEST(RelayTest, NothingIsRelayedUntilAllMembersKnowHow) {
  LearnerCluster crowd(20, /*may_relay=*/false);
  EXPECT_EQ(CopiesByLeader(crowd), 2 + 20);
}

TEST(RelayTest, LearnersSayNothingButAnswersToHeartbeats) {
  LearnerCluster crowd(60, /*may_relay=*/true);
  int answers = 0;
  crowd.SetFilter([&](NodeId from, const OutgoingMessage& sent) {
    answers += from >= kHead && sent.to == NodeId(1);
    return true;
  });
  for (uint64_t tick = 1; tick <= 1000; ++tick) {
    crowd.At(1).RequestRead(crowd.now(), ReadId(tick));
    crowd.Run(LearnerCluster::kTick, 1);
  }
  EXPECT_EQ(answers, 60 * 10);
}

TEST(RelayTest, ALearnerThatIsGoneHoldsUpItsBranchForTwoHeartbeats) {
  LearnerCluster crowd(60, /*may_relay=*/true);
  size_t lost = 0;
  crowd.SetFilter([&](NodeId from, const OutgoingMessage& sent) {
    if (sent.to == kHead) lost += EntriesIn(sent.message);
    return from != kHead && sent.to != kHead;
  });
  crowd.Run(Milliseconds(90), 1);
  EXPECT_EQ(crowd.CountBehind(kLag), 15);
  crowd.Run(Milliseconds(120), 1);
  for (int tick = 0; tick < 2000; ++tick) {
    crowd.Run(LearnerCluster::kTick, 1);
    ASSERT_EQ(crowd.CountBehind(kLag), 1) << tick;
  }
  lost = 0;
  crowd.Run(Seconds(1), 1);
  EXPECT_EQ(lost, 0);
  crowd.SetFilter(nullptr);
  crowd.Run(Seconds(2), 1);
  EXPECT_EQ(CopiesByLeader(crowd), 2 + 4);
}

TEST(RelayTest, LearnersThatCannotReachEachOtherAreServedByTheLeader) {
  LearnerCluster crowd(20, /*may_relay=*/true);
  crowd.SetFilter([](NodeId from, const OutgoingMessage& sent) {
    return from < kHead || sent.to < kHead;
  });
  for (int tick = 0; tick < 3000; ++tick) {
    crowd.Run(LearnerCluster::kTick, 1);
    ASSERT_EQ(crowd.CountBehind(200 + kLag), 0) << tick;
  }
}

TEST(RelayTest, AThousandLearnersGetEverythingThoughMessagesAreLost) {
  LearnerCluster crowd(1000, /*may_relay=*/true);
  Prng prng(1);
  crowd.SetFilter(
      [&](NodeId, const OutgoingMessage&) { return !prng.Chance(1, 100); });
  crowd.Run(Seconds(1), 1);
  crowd.Run(Seconds(1));
  EXPECT_GT(crowd.At(1).commit(), LogIndex(1000));
  EXPECT_EQ(crowd.CountBehind(0), 0);
}

TEST(RelayTest, AReadAtALearnerDoesNotWaitForTheNextRelay) {
  LearnerCluster crowd(60, /*may_relay=*/true);
  crowd.Run(Milliseconds(10), 1);
  const LogIndex commit = crowd.At(1).commit();
  crowd.At(60).RequestRead(crowd.now(), ReadId(1));
  crowd.Run(LearnerCluster::kTick * 5);
  EXPECT_GE(crowd.At(60).applied(), commit);
  EXPECT_LT(crowd.At(59).applied(), commit);
}

TEST(RelayTest, ALearnerThatGetsAVoteIsServedAtOnce) {
  LearnerCluster crowd(20, /*may_relay=*/true);
  crowd.Run(Milliseconds(10), 1);
  Configuration target = crowd.At(1).configuration();
  target.voters = {NodeId(1), target.learners.back()};
  target.learners.pop_back();
  ASSERT_TRUE(crowd.At(1).ProposeConfiguration(crowd.now(), target).ok());
  crowd.Run(LearnerCluster::kTick * 10);
  EXPECT_EQ(crowd.At(1).ConfigurationAt(crowd.At(1).commit()), target);
}

TEST(RelayTest, EntriesThatAreCompactedBeforeTheirAnswerNeedNoSnapshot) {
  LearnerCluster crowd(20, /*may_relay=*/true);
  for (int i = 0; i < 20; ++i) {
    const LogIndex applied = crowd.At(1).applied();
    crowd.Run(Milliseconds(50), 1);
    crowd.At(1).CompactTo(applied);
  }
  EXPECT_EQ(CopiesByLeader(crowd), 2 + 4);
}

TEST(RelayTest, ARelayCommitsNothingThatDiffersFromIt) {
  const auto entry = [](uint64_t term, uint64_t index) {
    return std::make_shared<const Entry>(Entry{{Term(term), LogIndex(index)}});
  };
  Raft raft({.id = kHead},
            {.hard_state = {Term(2)}, .entries = {entry(1, 1), entry(1, 2)}},
            Prng(1), Instant());
  for (const Relay& relay :
       {Relay{Term(2), {}, {entry(1, 1), entry(2, 2), entry(2, 3)}},
        Relay{Term(2), entry(2, 2)->id, {entry(2, 3)}},
        Relay{Term(3), entry(1, 2)->id, {entry(3, 3)}}}) {
    raft.Step(Instant(), NodeId(1), relay);
    EXPECT_EQ(raft.commit(), LogIndex(1));
    EXPECT_EQ(raft.last(), entry(1, 2)->id);
  }
}

}  // namespace
}  // namespace jaco::raft
