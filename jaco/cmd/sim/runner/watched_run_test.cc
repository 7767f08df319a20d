#include "jaco/cmd/sim/runner/watched_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "jaco/base/check.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;

// Runs ten events, one each second. Seed 4 fails a check in the fourth event,
// and seed 5 exits the process in the fifth.
class TenEvents final : public Subject {
 public:
  std::string name() const override { return "ten events"; }
  SwarmOptions DrawOptions(uint64_t) const override { return {}; }
  Scenario Draw(uint64_t, const SwarmOptions&) const override { return {}; }
  absl::Status Check(const Scenario&) const override {
    return absl::OkStatus();
  }
  RunResult Run(const Scenario& scenario, Observer* observer,
                uint64_t last_event) const override {
    Trace trace(observer);
    while (trace.events() < std::min<uint64_t>(last_event, 10)) {
      const auto next = static_cast<int64_t>(trace.events()) + 1;
      trace.Begin(Instant() + Seconds(next), {EventKind::kTimer, 1});
      JACO_CHECK(scenario.seed != 4 || trace.events() != 4);
      if (scenario.seed == 5 && trace.events() == 5) std::exit(0);
    }
    RunResult result;
    result.events = trace.events();
    return result;
  }
};

class Events final : public Observer {
 public:
  void OnLine(const TraceLine& line) override { seen.push_back(line.event); }
  std::vector<uint64_t> seen;
};

WatchedRun RunSeed(uint64_t seed, Observer& events,
                   uint64_t last_event = Subject::kNoEvent) {
  Scenario scenario;
  scenario.seed = seed;
  return RunWatched(TenEvents(), scenario, "again", events, last_event);
}

TEST(WatchedRunTest, CrashIsReportedAfterEarlierEvents) {
  Events events;
  const auto [result, report] = RunSeed(4, events);
  EXPECT_THAT(events.seen, ElementsAre(1, 2, 3, 4));
  ASSERT_TRUE(result.violation.has_value());
  EXPECT_EQ(result.violation->invariant, "crash");
  EXPECT_THAT(result.violation->detail, EndsWith("trace.events() != 4"));
  EXPECT_EQ(result.events, 4u);
  EXPECT_EQ(result.simulated, Seconds(4));
  EXPECT_EQ(report.outcome, Outcome::kCrash);
}

TEST(WatchedRunTest, AWorldMayNotEndTheProgram) {
  Events events;
  const auto [result, report] = RunSeed(5, events);
  EXPECT_EQ(events.seen.size(), 5u);
  EXPECT_EQ(report.detail, "exit code 0");
}

TEST(WatchedRunTest, RunsWithoutCrashAreUnaffected) {
  Events events;
  EXPECT_EQ(RunSeed(1, events).result.events, 10u);
  EXPECT_FALSE(RunSeed(4, events, /*last_event=*/3).result.violation);
  EXPECT_EQ(events.seen.size(), 13u);
}

}  // namespace
}  // namespace jaco::sim
