// Tests the member quorum, and membership changes and writes during slow
// snapshot transfers.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/cluster/membership/leave_service.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

class KeyDurabilityTest : public KeysTest {
 protected:
  KeyDurabilityTest() { policy_ = true; }
  void Adjust(NodeNumber /*node*/, ServerOptions* options) override {
    options->raft.member_quorum = member_quorum_;
    options->snapshots.transfer_log_bytes = 20'000;
  }

  void Begin(int servers) {
    FoundWithKeys(servers);
    leader_ = Leader();
    Put(leader_, "first", "v");
  }
  const raft::Configuration& Members() {
    return At(Leader()).raft()->configuration();
  }
  NodeNumber Nonvoter() {
    return static_cast<NodeNumber>(Members().learners.at(0).value());
  }
  // Returns one of the voters other than `leader_`.
  NodeNumber Follower(size_t index) {
    auto voters = Members().voters;
    std::erase(voters, raft::NodeId(leader_));
    return static_cast<NodeNumber>(voters.at(index).value());
  }
  absl::Status Remove(NodeNumber node) {
    return Await<RemoveNodeResponse>([&](auto done) {
             At(Leader()).Get<LeaveService>().RemoveMember({}, node, "",
                                                           std::move(done));
           })
        .status();
  }
  void ExpectNoWrites() {
    EXPECT_FALSE(Write(leader_, PutOf("refused", "v")).ok());
    EXPECT_FALSE(All(leader_, /*serializable=*/true).contains("refused"));
  }
  // Writes 400 kB of keys, and waits until the logs are compacted.
  void FillStore() {
    for (int i = 0; i < 100; ++i) {
      Put(leader_, absl::StrCat("k", i), std::string(4000, 'v'));
    }
    RunPastFlush();
  }

  bool member_quorum_ = true;
  NodeNumber leader_ = 0;
};

TEST_F(KeyDurabilityTest, ByDefaultTheVotersAreEnough) {
  member_quorum_ = false;
  Begin(2);
  PowerLoss(Nonvoter());
  Put(leader_, "k", "v");
}

TEST_F(KeyDurabilityTest, TwoMembersNeedBothEvenAfterARestart) {
  levels_[1] = levels_[2] = 7;  // No feature level is needed.
  remove_dead_after_ = Seconds(5);
  Begin(2);
  const NodeNumber other = Nonvoter();
  PowerLoss(other);
  ExpectNoWrites();
  const raft::LogIndex commit = At(leader_).raft()->commit();
  PowerLoss(leader_);
  Start(leader_);
  Run(Seconds(7));
  EXPECT_LE(At(leader_).raft()->commit(), commit);
  EXPECT_EQ(Members().Members().size(), 2);
  Start(other);
  Run(Seconds(1));
  Put(leader_, "k", "v");
}

TEST_F(KeyDurabilityTest, SurvivingNonvoterHasEveryAcknowledgedWrite) {
  Begin(3);
  const NodeNumber dead = Follower(0);
  PowerLoss(dead);
  ASSERT_TRUE(Remove(dead).ok());
  const NodeNumber survivor = Nonvoter();
  PutSoon(leader_, "last", "v");
  for (int i = 0; i < 10'000 && !expected_.contains("last"); ++i) {
    Run(Microseconds(10));
  }
  ASSERT_TRUE(expected_.contains("last"));
  PowerLoss(survivor);
  PutSoon(leader_, "alone", "v");
  Run(Seconds(1));
  PowerLoss(leader_);
  {
    const auto file =
        files_[survivor]->Open("/data/raft/peers.json", env::OpenMode::kCreate);
    ASSERT_TRUE(file.ok());
    const std::string peers = absl::StrCat("[\"", AddressOf(survivor), "\"]");
    ASSERT_TRUE((*file)->WriteAt(0, peers).ok());
  }
  Start(survivor);
  Run(Seconds(3));
  Put(survivor, "after", "v");
  ExpectSameEverywhere();
}

TEST_F(KeyDurabilityTest, FourMembersTolerateOneFailure) {
  Begin(4);
  const NodeNumber nonvoter = Nonvoter();
  PowerLoss(leader_);
  Run(Seconds(3));
  leader_ = Leader();
  Put(leader_, "k", "v");
  ExpectSameEverywhere();
  PowerLoss(nonvoter);
  ExpectNoWrites();
}

TEST_F(KeyDurabilityTest, EverySurvivorReportsTheLostMemberQuorum) {
  Begin(4);
  const NodeNumber survivors[] = {leader_, Follower(0)};
  const NodeNumber nonvoter = Nonvoter();
  PowerLoss(Follower(1));
  PowerLoss(nonvoter);
  Run(Seconds(5));
  for (int i = 0; i < 200; ++i) {
    Run(Milliseconds(100));
    for (const NodeNumber node : survivors) {
      ASSERT_TRUE(At(node).raft()->leader() == raft::kNoNode ||
                  At(node).keys().LacksMemberQuorum())
          << int{node} << " after " << i;
    }
  }
  Start(nonvoter);
  Run(Seconds(3));
  for (const NodeNumber node : survivors) {
    EXPECT_FALSE(At(node).keys().LacksMemberQuorum());
  }
}

TEST_F(KeyDurabilityTest, LeaderThatReachesTooFewMembersIsReplaced) {
  Begin(4);
  const NodeNumber bridge = Follower(0);
  for (const NodeNumber node : {Follower(1), Nonvoter()}) {
    fabric_.Cut(leader_, node);
    fabric_.Cut(node, leader_);
  }
  Run(Seconds(2));
  Put(bridge, "k", "v");
}

TEST_F(KeyDurabilityTest, OperatorRemovesTheDeadOneOfTwo) {
  Begin(2);
  const NodeNumber dead = Nonvoter();
  PowerLoss(dead);
  ExpectNoWrites();
  const raft::EntryId last = At(leader_).raft()->last();
  ExpectNoWrites();
  EXPECT_EQ(At(leader_).raft()->last(), last);
  etcdserverpb::RangeRequest read;
  read.set_key("first");
  const auto response = Await<etcdserverpb::RangeResponse>(
      [&](auto done) { At(leader_).keys().Range(read, std::move(done)); });
  EXPECT_FALSE(response.ok());
  EXPECT_TRUE(Remove(dead).ok());
  Put(leader_, "k", "v");
}

TEST_F(KeyDurabilityTest, RemovalThatWouldStopWritesIsRefused) {
  Begin(3);
  PowerLoss(Follower(0));
  EXPECT_EQ(CodeOf(Remove(Follower(1))), ErrorCode::kConflict);
  EXPECT_EQ(CodeOf(Remove(leader_)), ErrorCode::kConflict);
  Put(leader_, "k", "v");
}

TEST_F(KeyDurabilityTest, MemberThatNeverStartsIsNotRequired) {
  Begin(1);
  At(1).Get<LeaveService>().Add(raft::NodeId(2), "n2", AddressOf(2),
                                [](const absl::Status&) {});
  Run(Seconds(2));
  ASSERT_EQ(Nonvoter(), 2);
  Put(1, "k", "v");
}

TEST_F(KeyDurabilityTest, LastMemberWithKeysStaysUntilTheyAreCopied) {
  member_quorum_ = false;
  Begin(2);
  FillStore();
  const NodeNumber source = Nonvoter();
  PowerLoss(leader_);
  ASSERT_TRUE(kv::StoreDir{"/data"}.ClearRows(*files_[leader_]).ok());
  fabric_.SetBandwidth(source, leader_, {40'000, 1 << 20});
  Start(leader_);
  Run(Seconds(1));
  EXPECT_EQ(CodeOf(Remove(source)), ErrorCode::kConflict);
  Run(Seconds(15));
  EXPECT_TRUE(Remove(source).ok());
  EXPECT_TRUE(All(leader_) == expected_);
}

class SlowTransferTest : public KeyDurabilityTest {
 protected:
  void StartTransfer(int64_t bytes_per_second) {
    tune_ = [](ServerOptions& options) { options.store.flush_entries = 16; };
    Begin(3);
    slow_ = Follower(0);
    PowerLoss(slow_);
    FillStore();
    fabric_.SetBandwidth(leader_, slow_, {bytes_per_second, 1 << 20});
    Start(slow_);
  }
  // Writes about 20 kB per second. Returns the most entries that the leader's
  // log had.
  uint64_t WriteFor(int seconds) {
    uint64_t most = 0;
    for (int i = 0; i < seconds * 10; ++i) {
      Put(leader_, "busy", std::string(2000, 'v'));
      Run(Milliseconds(90));
      const raft::Log& log = At(leader_).raft()->log();
      most = std::max(most, log.last().index - log.start().index);
    }
    return most;
  }

  NodeNumber slow_ = 0;
};

TEST_F(SlowTransferTest, LogIsBoundedWhileWritesOutpaceTheTransfer) {
  StartTransfer(12'000);
  EXPECT_LT(WriteFor(30), 200);
  fabric_.SetBandwidth(leader_, slow_, {10'000'000, 1 << 20});
  Run(Seconds(15));
  ExpectSameEverywhere();
}

// The log grows by several times `transfer_log_bytes` during this transfer.
TEST_F(SlowTransferTest, LargeTransferFinishesIfItOutpacesTheWrites) {
  StartTransfer(80'000);
  WriteFor(20);
  EXPECT_LT(At(leader_).raft()->commit() - At(slow_).raft()->commit(), 5);
  ExpectSameEverywhere();
}

}  // namespace
}  // namespace jaco::server
