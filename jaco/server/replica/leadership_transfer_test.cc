#include "jaco/server/replica/leadership_transfer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "jaco/base/time.h"

namespace jaco::server {
namespace {

using raft::NodeId;
using ::testing::ElementsAre;

constexpr NodeId kLeader(1), kA(2), kB(3), kC(4), kD(5);

class LeadershipTransferTest : public ::testing::Test {
 protected:
  std::vector<NodeId> Candidates(
      LeadershipTransfer::Filter filter = LeadershipTransfer::AnyVoter) const {
    return LeadershipTransfer::Candidates(peers_, configuration_, filter);
  }

  std::vector<raft::Progress> peers_ = {
      {.id = kA}, {.id = kB}, {.id = kC}, {.id = kD}};
  raft::Configuration configuration_ = {.voters = {kLeader, kA, kB, kC, kD}};
  LeadershipTransfer transfer_;
};

TEST_F(LeadershipTransferTest, OrdersByLogThenContactThenId) {
  peers_[3].match = raft::LogIndex(1);
  peers_[2].last_contact = Instant() + Seconds(1);
  EXPECT_THAT(Candidates(), ElementsAre(kD, kC, kA, kB));
}

TEST_F(LeadershipTransferTest, SkipsUnresponsiveAndFilteredVoters) {
  peers_[0].silent = true;
  EXPECT_THAT(Candidates([](NodeId id) { return id != kC; }),
              ElementsAre(kB, kD));
}

TEST_F(LeadershipTransferTest, SkipsLearnersAndOutgoingVoters) {
  configuration_.voters = {kLeader, kC, kD};
  configuration_.outgoing = {kLeader, kA, kC};
  configuration_.learners = {kB};
  EXPECT_THAT(Candidates(), ElementsAre(kC, kD));
}

TEST_F(LeadershipTransferTest, TriesEveryCandidateEvenIfTheOrderChanges) {
  const TransferReason reason = TransferReason::kLostKeys;
  EXPECT_EQ(transfer_.Next(reason, {kA, kB}), kA);
  EXPECT_EQ(transfer_.Next(reason, {}), std::nullopt);
  EXPECT_EQ(transfer_.Next(reason, {kB, kA}), kB);
  EXPECT_EQ(transfer_.Next(reason, {kA, kB}), kA);
  EXPECT_EQ(transfer_.Next(reason, {kA, kB}), kB);
}

TEST_F(LeadershipTransferTest, CountsAttemptsPerReason) {
  EXPECT_EQ(transfer_.Next(TransferReason::kDiskFull, {kA, kB}), kA);
  EXPECT_EQ(transfer_.Next(TransferReason::kLeaving, {kA, kB}), kA);
  transfer_.Reset(TransferReason::kDiskFull);
  EXPECT_FALSE(transfer_.WasTried(TransferReason::kDiskFull, kA));
  EXPECT_TRUE(transfer_.WasTried(TransferReason::kLeaving, kA));
}

}  // namespace
}  // namespace jaco::server
