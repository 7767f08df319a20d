#include "jaco/cmd/sim/runner/output.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "jaco/cmd/sim/runner/progress.h"
#include "jaco/cmd/sim/trace_arguments.h"

namespace jaco::sim {
namespace {

SeedReport Failure(uint64_t seed, Outcome outcome, const std::string& invariant,
                   const std::string& detail) {
  SeedReport report;
  report.seed = seed;
  report.outcome = outcome;
  report.invariant = invariant;
  report.detail = detail;
  return report;
}

TEST(OutputTest, FailuresAreGroupedByTheirCause) {
  const std::vector<Cause> causes = GroupByCause({
      Failure(1, Outcome::kSafety, "election_safety", "nodes 1 and 2"),
      Failure(2, Outcome::kLiveness, "liveness", "not in time: x; call 7"),
      Failure(5, Outcome::kLiveness, "liveness", "not in time: x; call 12"),
      Failure(7, Outcome::kLiveness, "liveness", "not in time: y; call 12"),
      Failure(8, Outcome::kCrash, "crash", "raft.cc:12: check failed: a == b"),
      Failure(9, Outcome::kLiveness, "liveness", "not in time: x"),
  });
  ASSERT_EQ(causes.size(), 4u);
  EXPECT_EQ(causes[0].name, "liveness: not in time: x");
  EXPECT_EQ(causes[0].failures.size(), 3u);
  EXPECT_EQ(causes[0].failures[0].seed, 2u);
  EXPECT_EQ(causes[1].name, "election_safety");
  EXPECT_EQ(causes[3].name, "crash: raft.cc:#: check failed: a == b");
}

TEST(OutputTest, ABarSaysHowMuchIsLeft) {
  EXPECT_EQ(ProgressLine(250, "5 seeds", 80), "[#####...............] 5 seeds");
  EXPECT_EQ(ProgressLine(1000, "done", 80), "[####################] done");
  EXPECT_EQ(TimeLeft(250, 30'000'000'000), " 25% 1m30s left");
  EXPECT_EQ(TimeLeft(1000, 30'000'000'000), "100%");
}

TEST(OutputTest, ALineOfProgressHasItsRow) {
  EXPECT_EQ(ProgressLine(250, "5 seeds", 30), "[#####...............] 5 seeds");
  EXPECT_EQ(ProgressLine(250, "5 seeds", 29), "5 seeds");
  EXPECT_EQ(ProgressLine(250, "5 seeds", 3), "5 s");
}

TEST(OutputTest, SecondsAreReadAsPeopleWriteThem) {
  EXPECT_EQ(*ParseSeconds("3.25"), Milliseconds(3250));
  EXPECT_EQ(*ParseSeconds("10m"), Seconds(600));
  EXPECT_EQ(*ParseSeconds("1h30m"), Seconds(5400));
  for (const char* bad : {"", "x", "-1", "1e300", "nan"}) {
    EXPECT_FALSE(ParseSeconds(bad).ok()) << bad;
  }
}

}  // namespace
}  // namespace jaco::sim
