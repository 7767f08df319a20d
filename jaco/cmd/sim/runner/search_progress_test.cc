#include "jaco/cmd/sim/runner/search_progress.h"

#include <gtest/gtest.h>

namespace jaco::sim {
namespace {

TEST(SearchProgressTest, ProgressIsMadeByHalvings) {
  EXPECT_EQ(PermilleDone(1024, 1024), 0);
  EXPECT_EQ(PermilleDone(1024, 32), 500);
  EXPECT_EQ(PermilleDone(1024, 1), 1000);
  EXPECT_EQ(PermilleDone(1024, 0), 1000);
  EXPECT_EQ(PermilleDone(0, 0), 1000);
}

TEST(SearchProgressTest, SizeIsHumanReadable) {
  Scenario scenario;
  const size_t options = SizeOf(scenario).options;
  scenario.faults.resize(2);
  scenario.operations.resize(3);
  scenario.options.link.loss = 1000;
  const ScenarioSize size = SizeOf(scenario);
  EXPECT_EQ(size.events(), 5u);
  EXPECT_EQ(size.options, options + 1);
}

}  // namespace
}  // namespace jaco::sim
