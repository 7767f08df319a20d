#include "jaco/cmd/sim/runner/forked_trials.h"

#include <gtest/gtest.h>

#include "jaco/base/check.h"
#include "jaco/cmd/sim/runner/verdict.h"
#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/shrink/shrinker.h"

namespace jaco::sim {
namespace {

// Violates the rule "odd" for odd seeds, and fails a check for seed 4.
class FakeSubject final : public Subject {
 public:
  std::string name() const override { return "fakes"; }
  SwarmOptions DrawOptions(uint64_t) const override { return {}; }
  Scenario Draw(uint64_t, const SwarmOptions&) const override { return {}; }
  absl::Status Check(const Scenario&) const override {
    return absl::OkStatus();
  }
  RunResult Run(const Scenario& scenario, Observer*,
                uint64_t last_event) const override {
    JACO_CHECK(scenario.seed != 4);
    RunResult result;
    result.events = last_event;
    if (scenario.seed % 2 == 1) result.violation = Violation{"odd", ""};
    return result;
  }
};

std::optional<TrialSpec> OfSeed(uint64_t seed) {
  TrialSpec trial{.last_event = 9};
  trial.scenario.seed = seed;
  return trial;
}

TEST(ForkedTrialsTest, TheFirstByNumberCounts) {
  const FakeSubject subject;
  for (const int jobs : {1, 2, 5}) {
    ForkedTrials trials(subject, jobs, [] { return false; });
    const auto verdicts = trials.Run(
        30, [](size_t number) { return OfSeed(number < 6 ? 2 : number + 1); },
        "odd");
    ASSERT_EQ(verdicts.size(), 7u);
    EXPECT_EQ(verdicts[5].cause, "");
    EXPECT_EQ(verdicts[6].cause, "odd");
    EXPECT_EQ(verdicts[6].events, 9u);
  }
}

TEST(ForkedTrialsTest, ACrashIsACause) {
  const FakeSubject subject;
  ForkedTrials trials(subject, 2, [] { return false; });
  const auto verdicts = trials.Run(
      6, [](size_t number) { return OfSeed(number); }, "none");
  ASSERT_EQ(verdicts.size(), 6u);
  EXPECT_NE(verdicts[4].cause.find("check failed: scenario.seed != #"),
            std::string::npos)
      << verdicts[4].cause;
}

TEST(ForkedTrialsTest, AVariantThatIsNotThereDoesNotFail) {
  const FakeSubject subject;
  ForkedTrials trials(subject, 2, [] { return false; });
  const auto verdicts = trials.Run(
      2, [](size_t) { return std::optional<TrialSpec>(); }, "odd");
  ASSERT_EQ(verdicts.size(), 2u);
  EXPECT_EQ(verdicts[0].cause, "");
}

TEST(ForkedTrialsTest, CanBeInterrupted) {
  const FakeSubject subject;
  ForkedTrials trials(subject, 2, [] { return true; });
  EXPECT_TRUE(trials.Run(3, OfSeed, "odd").empty());
}

// Uses the injected bug that is available in every build: syncs that do
// nothing.
TEST(ForkedTrialsTest, ALyingDiskNeedsACrashAndLittleElse) {
  const ClusterSubject subject;
  SwarmOptions options = subject.DrawOptions(/*seed=*/3);
  options.lying_disk_one_in = 1;
  options.fault_time = Seconds(5);
  options.FaultsOf(FaultKind::kCrash) = {Milliseconds(500), Milliseconds(200)};
  ForkedTrials trials(subject, 2, [] { return false; });
  Search search(trials, [](const Search&, bool) {});
  ASSERT_TRUE(search.Begin(subject.Draw(3, options)));
  const ShrinkResult shrunk = Shrink(search);
  EXPECT_TRUE(shrunk.minimal);
  EXPECT_LE(shrunk.without.size(), 3u);
  const RunResult result = subject.Run(search.best(), nullptr);
  ASSERT_TRUE(result.violation.has_value());
  EXPECT_EQ(CauseOf(MakeReport(0, result)), search.cause());
  Scenario honest = search.best();
  honest.options.lying_disk_one_in = 0;
  EXPECT_FALSE(subject.Run(honest, nullptr).violation.has_value());
}

}  // namespace
}  // namespace jaco::sim
