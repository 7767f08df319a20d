#include "jaco/sim/cluster/members/triggered_fault.h"

#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {
namespace {

class TriggeredFaultTest : public ::testing::Test {
 protected:
  TriggeredFaultTest() { RunFor(Seconds(5)); }

  void RunFor(Duration time) {
    const Instant end = world_.now() + time;
    while (world_.now() < end && world_.Step()) {
    }
  }
  // Arms enough random faults to cover every kind of trigger.
  void LayMany() {
    for (int i = 0; i < 20; ++i) {
      triggered_fault_.Lay({.kind = FaultKind::kAmbush,
                            .length = Milliseconds(100),
                            .draw = ++draw_});
    }
    // A link from the leader is clogged so that a follower requests votes.
    EXPECT_EQ(Struck(), std::set({FaultKind::kClog}));
  }
  // Returns the kinds of faults injected since the last call.
  std::set<FaultKind> Struck() {
    std::set<FaultKind> kinds;
    for (const Fault& fault : struck_) kinds.insert(fault.kind);
    struck_.clear();
    return kinds;
  }
  server::Server& Leader() { return *world_.node(world_.Leader()).server(); }
  NodeNumber Follower() {
    return static_cast<NodeNumber>(world_.Leader() % world_.servers() + 1);
  }

  static SwarmOptions WithLeases() {
    SwarmOptions options;
    options.lease_reads = true;
    return options;
  }

  Trace trace_{nullptr};
  World world_{/*seed=*/1, WithLeases(), trace_};
  std::vector<Fault> struck_;
  TriggeredFault triggered_fault_{
      world_, world_.queue().NewOwner(),
      [this](const Fault& fault) { struck_.push_back(fault); }};
  uint64_t draw_ = 0;
};

TEST_F(TriggeredFaultTest, WaitsForItsTrigger) {
  LayMany();
  RunFor(Seconds(5));
  EXPECT_TRUE(struck_.empty());
}

TEST_F(TriggeredFaultTest, SnapshotTriggersOnce) {
  // No snapshot exists yet, so create one first.
  Leader().SendSnapshot(world_.IdOf(Follower()));
  RunFor(Seconds(2));
  std::set<FaultKind> all;
  for (int i = 0; i < 20; ++i) {
    LayMany();
    Leader().SendSnapshot(world_.IdOf(Follower()));
    RunFor(Seconds(2));
    const std::set<FaultKind> kinds = Struck();
    EXPECT_FALSE(kinds.empty());
    all.insert(kinds.begin(), kinds.end());
    Leader().SendSnapshot(world_.IdOf(Follower()));
    RunFor(Seconds(2));
    EXPECT_TRUE(struck_.empty());
  }
  EXPECT_TRUE(all.contains(FaultKind::kCrashInJob));
  EXPECT_TRUE(all.contains(FaultKind::kLaneStall));
  EXPECT_TRUE(all.contains(FaultKind::kReset));
}

TEST_F(TriggeredFaultTest, RestartsRecipientOfVoteRequest) {
  LayMany();
  world_.fabric().Clog(world_.Leader(), Follower());
  RunFor(Seconds(2));
  EXPECT_EQ(Struck(), std::set({FaultKind::kClog, FaultKind::kCrash}));
}

TEST_F(TriggeredFaultTest, MembershipChangeTriggersAtLeader) {
  LayMany();
  const NodeNumber leader = world_.Leader();
  raft::Configuration fewer = Leader().raft()->configuration();
  std::erase(fewer.voters, world_.IdOf(Follower()));
  Leader().ChangeConfiguration(fewer, [](const absl::Status&) {});
  RunFor(Seconds(2));
  ASSERT_EQ(struck_.size(), 1u);
  EXPECT_EQ(struck_.front().node, leader);
}

TEST_F(TriggeredFaultTest, AHandOverArrivesWhenTheLeaderIsGone) {
  triggered_fault_.LayFor(Occasion::kHandOver, {.kind = FaultKind::kAmbush});
  const NodeNumber leader = world_.Leader();
  EXPECT_TRUE(Leader().TransferLeadership(world_.IdOf(Follower())).ok());
  RunFor(Seconds(5));
  ASSERT_EQ(struck_.size(), 2u);
  EXPECT_EQ(struck_.front().kind, FaultKind::kClog);
  EXPECT_EQ(struck_.front().node, leader);
  EXPECT_EQ(struck_.back().kind, FaultKind::kCrash);
  EXPECT_EQ(struck_.back().node, leader);
  EXPECT_LT(struck_.back().at, struck_.front().at + struck_.front().length);
}

TEST_F(TriggeredFaultTest, AbandonedFaultNeverFires) {
  LayMany();
  triggered_fault_.Abandon();
  Leader().SendSnapshot(world_.IdOf(Follower()));
  RunFor(Seconds(2));
  EXPECT_TRUE(struck_.empty());
}

}  // namespace
}  // namespace jaco::sim
