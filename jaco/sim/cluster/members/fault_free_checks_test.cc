#include "jaco/sim/cluster/members/fault_free_checks.h"

#include <gtest/gtest.h>

#include <string>

#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {
namespace {

class FaultFreeChecksTest : public ::testing::Test {
 protected:
  FaultFreeChecksTest() { RunFor(Seconds(5)); }

  void RunFor(Duration time) {
    const Instant end = world_.now() + time;
    while (world_.now() < end && world_.Step()) {
    }
  }
  // Returns the request that missed its deadline, or an empty string.
  std::string Missed(
      bool (FaultFreeChecks::*ask)() = &FaultFreeChecks::RequestsComplete) {
    std::string missed;
    FaultFreeChecks wishes(world_, [&](Duration time, absl::string_view goal,
                                       absl::FunctionRef<bool()> done) {
      const Instant deadline = world_.now() + time;
      while (!done() && world_.now() < deadline && world_.Step()) {
      }
      if (!done()) missed = std::string(goal);
      return missed.empty();
    });
    const bool granted = (wishes.*ask)();
    EXPECT_EQ(granted, missed.empty());
    return missed;
  }

  Trace trace_{nullptr};
  World world_{/*seed=*/1, SwarmOptions(), trace_};
};

TEST_F(FaultFreeChecksTest, PassWithoutFaults) { EXPECT_EQ(Missed(), ""); }

// The leadership transfer succeeds because the third server can vote. But
// messages to the old leader are lost, so its removal cannot be confirmed to
// it.
TEST_F(FaultFreeChecksTest, ReportsFirstFailedCheck) {
  const NodeNumber leader = world_.Leader();
  for (NodeNumber other = 1; other <= world_.servers(); ++other) {
    if (other != leader) world_.fabric().Cut(other, leader);
  }
  EXPECT_EQ(Missed(), "a voter that is removed knows it");
}

TEST_F(FaultFreeChecksTest,
       ALeaderThatFailsIsReplacedUnlessNobodyCanBeElected) {
  EXPECT_EQ(Missed(&FaultFreeChecks::LeadersAreReplaced), "");
  for (NodeNumber a = 1; a <= world_.servers(); ++a) {
    world_.fabric().Cut(a, static_cast<NodeNumber>(a % world_.servers() + 1));
  }
  EXPECT_EQ(Missed(&FaultFreeChecks::LeadersAreReplaced),
            "a leader that failed is replaced");
}

TEST(FaultFreeChecksWithAutopilotTest, RestartsALeaderThatIsTheOnlyVoter) {
  SwarmOptions options;
  options.election_timeout = Seconds(40);
  options.heartbeat_interval = Seconds(5);
  options.liveness_time = Seconds(4000);
  options.fault_time = Milliseconds(1);
  options.lose_some = false;
  options.wishes = true;
  options.voter_policy = true;
  const RunResult result = sim::Run(/*seed=*/1, options, nullptr);
  EXPECT_FALSE(result.violation.has_value()) << result.violation->detail;
}

}  // namespace
}  // namespace jaco::sim
