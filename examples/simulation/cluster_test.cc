// Simulates clusters of the production server, with custom faults and
// expectations.

#include <gtest/gtest.h>

#include <cstdint>

#include "jaco/base/time.h"
#include "jaco/sim/simulation.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"
#include "jaco/sim/world.h"

namespace {

using jaco::Duration;
using jaco::Instant;
using jaco::Milliseconds;
using jaco::Seconds;
namespace sim = jaco::sim;

// The simulator's built-in checkers verify each run: no write is lost, no two
// servers disagree, and the cluster recovers after the faults stop.
TEST(ClusterTest, FiveServersSurviveFrequentCrashes) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    sim::SwarmOptions options = sim::DrawSwarmOptions(seed);
    options.servers = 5;
    options.fault_time = Seconds(10);
    options.FaultsOf(sim::FaultKind::kCrash) = {.interval = Seconds(1),
                                                .length = Milliseconds(200)};
    const sim::RunResult result = sim::Run(seed, options, /*trace=*/nullptr);
    EXPECT_FALSE(result.violation.has_value())
        << "seed " << seed << ": " << result.violation->invariant << ": "
        << result.violation->detail;
    EXPECT_GT(result.crashes, 0u);
    EXPECT_GT(result.committed, 0u);
  }
}

// A test can also advance a simulation step by step.
TEST(ClusterTest, AnotherServerLeadsSoonAfterTheLeaderCrashed) {
  sim::SwarmOptions options;
  options.servers = 3;
  sim::Trace trace(nullptr);
  sim::World world(/*seed=*/7, options, trace);
  const auto run_until_led = [&world] {
    const Instant end = world.now() + Seconds(30);
    while (world.Leader() == sim::kWorld && world.now() < end && world.Step()) {
    }
  };
  run_until_led();
  const sim::NodeNumber first = world.Leader();
  ASSERT_NE(first, sim::kWorld);
  world.Crash(first, sim::StopKind::kPowerLoss, /*down_for=*/Seconds(60));
  const Instant crashed = world.now();
  run_until_led();
  EXPECT_NE(world.Leader(), sim::kWorld);
  EXPECT_NE(world.Leader(), first);
  EXPECT_LT(world.now() - crashed, Seconds(5));
}

}  // namespace
