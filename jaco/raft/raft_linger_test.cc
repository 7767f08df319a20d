#include <cstdint>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/raft/raft.h"

namespace jaco::raft {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Receivers = std::vector<uint64_t>;

constexpr Duration kLinger = Milliseconds(4);

// Server 1 is the leader, servers 2 and 3 are voters, and server 4 is a
// learner.
class LingerTest : public ::testing::Test {
 protected:
  LingerTest() {
    Wait(Seconds(2));
    for (const bool pre_vote : {true, false}) {
      raft_.Step(now_, NodeId(2), RequestVoteResponse{Term(1), pre_vote, true});
      Take();
      Persist();
    }
    for (const uint64_t peer : {2, 3, 4}) Answer(peer);
    Wait(kLinger);
  }

  Receivers Take() {
    ready_ = raft_.TakeReady();
    if (ready_.persist.has_value()) written_ = ready_.persist->id;
    Receivers all;
    for (const auto& message : ready_.messages)
      all.push_back(message.to.value());
    return all;
  }
  Receivers Wait(Duration time) {
    raft_.OnDeadline(now_ = now_ + time);
    return raft_.HasReady() ? Take() : Receivers();
  }
  Receivers Persist() {
    raft_.OnPersisted(now_, written_);
    return Take();
  }
  // Makes server `from` acknowledge everything that it was sent.
  Receivers Answer(uint64_t from) {
    const Progress& peer = raft_.progress()->at(from - 2);
    raft_.Step(now_, peer.id,
               AppendEntriesResponse{
                   .term = Term(1),
                   .success = true,
                   .round = peer.round_sent,
                   .match = std::max(peer.next.Previous(), LogIndex(1))});
    return Take();
  }
  Receivers Propose() {
    EXPECT_TRUE(raft_.Propose(now_, "x").ok());
    return Take();
  }
  // Replicates one write to all peers. Server 2 responds first.
  void WriteOnce() {
    EXPECT_THAT(Propose(), ElementsAre(2, 3, 4));
    Persist();
    for (const uint64_t peer : {2, 3, 4}) {
      EXPECT_THAT(Answer(peer), ElementsAre(peer));
    }
  }

  Instant now_;
  Raft raft_{{.id = NodeId(1), .linger = kLinger},
             {.configuration = {.voters = {NodeId(1), NodeId(2), NodeId(3)},
                                .learners = {NodeId(4)}}},
             Prng(1),
             now_};
  Ready ready_;
  PersistId written_;
};

TEST_F(LingerTest, IdleLeaderSendsImmediately) {
  WriteOnce();
  EXPECT_THAT(Wait(kLinger), IsEmpty());
  WriteOnce();
}

TEST_F(LingerTest, BusyLeaderSendsToFastestFollowersFirst) {
  WriteOnce();
  EXPECT_THAT(Propose(), ElementsAre(2));
  Persist();
  EXPECT_THAT(Answer(2), IsEmpty());
  EXPECT_EQ(raft_.commit(), raft_.last().index);
  EXPECT_EQ(ready_.deadline, now_ + kLinger);
  EXPECT_THAT(Wait(kLinger), ElementsAre(2, 3, 4));
}

TEST_F(LingerTest, AFollowerThatFailsIsWaitedForOnce) {
  WriteOnce();
  Propose();
  Persist();
  EXPECT_THAT(Wait(kLinger), ElementsAre(3, 4));
  Answer(3);
  EXPECT_EQ(raft_.commit(), raft_.last().index);
  Propose();
  Persist();
  Answer(3);
  EXPECT_THAT(Propose(), ElementsAre(3));
}

TEST_F(LingerTest, EntriesGatherBehindTheLastBatch) {
  WriteOnce();
  Propose();
  EXPECT_THAT(Propose(), IsEmpty());
  EXPECT_THAT(Propose(), IsEmpty());
  Answer(2);
  EXPECT_THAT(Persist(), ElementsAre(2));
  EXPECT_EQ(ready_.persist.value().entries.size(), 2u);
}

TEST_F(LingerTest, ADiskThatHangsKeepsNothingBackForLong) {
  Propose();
  EXPECT_THAT(Propose(), IsEmpty());
  EXPECT_THAT(Wait(kLinger), ElementsAre(2, 3, 4));
  EXPECT_TRUE(ready_.persist.has_value());
}

TEST_F(LingerTest, AReadAsksAQuorum) {
  WriteOnce();
  raft_.RequestRead(now_, ReadId(1));
  EXPECT_THAT(Take(), ElementsAre(2));
  Answer(2);
  EXPECT_EQ(ready_.reads.size(), 1u);
}

TEST_F(LingerTest, AServerWithClientsHearsAllAtOnce) {
  WriteOnce();
  raft_.Hurry(now_, NodeId(4));
  EXPECT_THAT(Propose(), ElementsAre(2, 4));
  Persist();
  Answer(4);
  EXPECT_THAT(Answer(2), ElementsAre(4));
}

}  // namespace
}  // namespace jaco::raft
