#include "jaco/cmd/sim/runner/hunt.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "jaco/base/check.h"
#include "jaco/cmd/sim/runner/child.h"
#include "jaco/sim/cluster/run/simulation.h"

namespace jaco::sim {
namespace {

TEST(HuntTest, SaysAtWhichSeedAWorkerDied) {
  HuntOptions options;
  options.first = 1;
  options.last = 6;
  options.jobs = 2;
  options.keep_going = true;
  const ClusterSubject subject;
  options.scenario_of = [&subject](uint64_t seed) {
    JACO_CHECK_MSG(seed != 4, "the seed is ", seed);
    SwarmOptions drawn = subject.DrawOptions(seed);
    drawn.fault_time = Seconds(1);
    return subject.Draw(seed, drawn);
  };
  HuntResult result =
      Hunt(subject, options, [](const HuntResult&) { return true; });
  EXPECT_EQ(result.seeds, 6u);
  ASSERT_EQ(result.failures.size(), 1u);
  EXPECT_EQ(result.failures[0].seed, 4u);
  EXPECT_EQ(result.failures[0].outcome, Outcome::kCrash);
  EXPECT_THAT(result.failures[0].detail,
              ::testing::HasSubstr("check failed: seed != 4: the seed is 4"));

  options.keep_going = false;
  result = Hunt(subject, options, [](const HuntResult&) { return true; });
  EXPECT_EQ(result.failures.size(), 1u);
}

// Corruption may hit files that are empty because the disk ignored their syncs.
TEST(HuntTest, LostSyncsDoNotCrashTheSimulator) {
  const ClusterSubject subject;
  for (const uint64_t seed : {2, 8, 67, 84}) {
    SwarmOptions options = DrawSwarmOptions(seed);
    options.lying_disk_one_in = 1;
    const SeedReport report = RunInChild(subject, subject.Draw(seed, options));
    EXPECT_EQ(report.outcome, Outcome::kSafety) << report.detail;
  }
}

TEST(HuntTest, AReportNamesInvariantAndKind) {
  RunResult result;
  result.violation = Violation{"liveness", "a\nb"};
  result.liveness = true;
  const SeedReport report = MakeReport(7, result);
  EXPECT_EQ(report.outcome, Outcome::kLiveness);
  EXPECT_EQ(report.invariant, "liveness");
  EXPECT_EQ(report.detail, "a b");
  EXPECT_EQ(MakeReport(7, RunResult()).outcome, Outcome::kPassed);
}

}  // namespace
}  // namespace jaco::sim
