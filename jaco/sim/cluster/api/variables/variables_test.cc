#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "jaco/sim/cluster/api/variables/variable_history.h"
#include "jaco/sim/cluster/run/simulation.h"

namespace jaco::sim {
namespace {

// Returns the violation that `answers` cause in a history in which "a" was
// written at indexes 5 and 7 and deleted at 9.
std::string FindingOf(const std::function<void(VariableHistory&)>& answers) {
  Findings findings;
  VariableHistory history(findings);
  history.OnVersion("a", 5, true);
  history.OnVersion("a", 7, true);
  history.OnVersion("a", 9, false);
  history.OnValue(5, "five");
  history.OnLock("x", "", Instant() + Seconds(10));
  answers(history);
  return findings.first().has_value() ? findings.first()->invariant : "";
}

TEST(VariableHistoryTest, TrueAnswersPass) {
  EXPECT_EQ(FindingOf([](VariableHistory& history) {
              history.OnWritten("a", 5, 0);
              history.OnWritten("a", 7, 5);
              history.OnRead("a", 5, 7);
              history.OnRead("a", 7, 0);
              history.OnHeld("x", Instant() + Seconds(10));
              history.OnEvents(5, 9, {7, 9});
            }),
            "");
}

TEST(VariableHistoryTest, EachCheckFires) {
  EXPECT_EQ(
      FindingOf([](auto& history) { history.OnWritten("a", 6, std::nullopt); }),
      "variable_history");
  EXPECT_EQ(FindingOf([](auto& history) { history.OnWritten("a", 7, 0); }),
            "variable_history");
  EXPECT_EQ(FindingOf([](auto& history) { history.OnRead("a", 7, 5); }),
            "variable_history");
  EXPECT_EQ(FindingOf([](auto& history) { history.OnRead("a", 10, 0); }),
            "variable_history");
  EXPECT_EQ(FindingOf([](auto& history) { history.OnValue(5, "six"); }),
            "variable_history");
  EXPECT_EQ(FindingOf([](auto& history) {
              history.OnHeld("x", Instant() + Seconds(11));
            }),
            "variable_lock");
  EXPECT_EQ(FindingOf([](auto& history) {
              history.OnEvents(4, 9, {5, 9});
            }),
            "event_history");
}

TEST(VariableWorldsTest, SeedsPassAndChangeVariables) {
  uint64_t changes = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    SwarmOptions options = DrawSwarmOptions(seed);
    if (IsSlow(options)) continue;
    if (seed == 12) MakeWalk(seed, options);
    options.variables = true;
    const RunResult result = sim::Run(seed, options, /*trace=*/nullptr);
    EXPECT_FALSE(result.violation.has_value())
        << seed << ": " << result.violation->detail;
    changes += result.variable_changes;
  }
  EXPECT_GT(changes, 500);
}

}  // namespace
}  // namespace jaco::sim
