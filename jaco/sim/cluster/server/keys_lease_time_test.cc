// Tests that elections and restarts do not prolong leases that nobody renews.

#include <cstdint>
#include <utility>

#include "gtest/gtest.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

class LeaseTimeTest : public DiskKeysTest {
 protected:
  int64_t TimeToLive(int64_t id) {
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(id);
    return Await<etcdserverpb::LeaseTimeToLiveResponse>([&](auto done) {
             At(Leader()).keys().TimeToLive(request, std::move(done));
           })
        .value()
        .ttl();
  }
  void RestartLeader() {
    const NodeNumber leader = Leader();
    PowerLoss(leader);
    Run(Seconds(3));
    Start(leader);
    Run(Seconds(2));
  }
};

TEST_F(LeaseTimeTest, ALeaseExpiresDespiteFrequentElections) {
  FoundWithKeys(3);
  Grant(1, /*id=*/7, /*ttl=*/60);
  ASSERT_TRUE(Write(1, PutOf("k", "v", 7)).ok());
  Run(Seconds(30));
  RestartLeader();
  EXPECT_GE(TimeToLive(7), 24);
  EXPECT_LE(TimeToLive(7), 35);
  for (int i = 0; i < 4; ++i) {
    Run(Seconds(10));
    RestartLeader();
  }
  EXPECT_TRUE(All(Leader()).empty());
}

TEST_F(LeaseTimeTest, ARenewalSurvivesTheLossOfItsLeader) {
  FoundWithKeys(3);
  Grant(1, /*id=*/7, /*ttl=*/60);
  Run(Seconds(50));
  EXPECT_EQ(KeepAlive(Leader(), 7), 60);
  RestartLeader();
  EXPECT_GE(TimeToLive(7), 55);
}

TEST_F(LeaseTimeTest, TheTimeWithoutALeaderDoesNotCount) {
  FoundWithKeys(1);
  Grant(1, /*id=*/7, /*ttl=*/100);
  Run(Seconds(70));  // The store is flushed meanwhile.
  PowerLoss(1);
  Run(Seconds(500));
  Start(1);
  Run(Seconds(3));
  EXPECT_GE(TimeToLive(7), 26);
  EXPECT_LE(TimeToLive(7), 36);
}

TEST_F(LeaseTimeTest, RegularRenewalsWriteNothing) {
  FoundWithKeys(1);
  Grant(1, /*id=*/7, /*ttl=*/15);
  Run(Seconds(3));
  const raft::LogIndex last = At(1).raft()->last().index;
  for (int i = 0; i < 6; ++i) {
    EXPECT_EQ(KeepAlive(1, 7), 15);
    Run(Seconds(5));
  }
  EXPECT_EQ(At(1).raft()->last().index, last);
}

}  // namespace
}  // namespace jaco::server
