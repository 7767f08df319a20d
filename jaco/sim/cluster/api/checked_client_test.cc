#include "jaco/sim/cluster/api/checked_client.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/change_ledger.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim::api {
namespace {

// Runs `plan` as a blocking query against an idle cluster. Returns the
// invariant that it violates.
std::string ViolationOfQuery(CallPlan plan) {
  Trace trace(nullptr);
  World world(1, SwarmOptions(), trace);
  const auto run_until = [&world](Duration time) {
    while (world.now() < Instant() + time && world.Step()) {
    }
  };
  run_until(Seconds(3));
  const StateHistory history;
  const AccessModel access;
  ChangeLedger ledger(history);
  CheckedClient client(world, "api", history, access, ledger);
  plan.can_block = true;
  Prng prng(1);
  plan.SetStale(true, prng);
  client.CallAndBlock(1, std::move(plan), Seconds(10), [](bool) {});
  run_until(Seconds(6));
  return world.findings().first().value_or(Violation()).invariant;
}

TEST(CheckedClientTest, ReportsAQueryThatReturnsEarly) {
  CallPlan plan("GET /v1/vars");
  plan.Expect(200, json::array());
  EXPECT_EQ(ViolationOfQuery(plan), "");
  plan.AddQuery("wait", "1ms");  // The server uses the first value.
  EXPECT_EQ(ViolationOfQuery(plan), "api_blocking");
}

TEST(CheckedClientTest, ReportsAQueryThatMissesAChange) {
  CallPlan plan("GET /v1/vars");
  plan.model = [](const View& view) -> Expected {
    const bool waiting = view.exchange.response.status == 0;
    return {200, json::array(waiting ? 1 : 0)};
  };
  EXPECT_EQ(ViolationOfQuery(plan), "api_blocking");
}

TEST(ApiWorkloadTest, PassesUnderFaultsAndIsDeterministic) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SwarmOptions options = DrawSwarmOptions(seed);
    if (seed % 2 == 0) MakeJobs(seed, options);
    options.http_api = true;
    options.fault_time = Seconds(8);
    const RunResult result = sim::Run(seed, options, nullptr);
    EXPECT_FALSE(result.violation.has_value()) << result.violation->detail;
    EXPECT_EQ(sim::Run(seed, options, nullptr).hash, result.hash);
  }
}

}  // namespace

}  // namespace jaco::sim::api
