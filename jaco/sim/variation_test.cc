#include "jaco/sim/variation.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "jaco/sim/simulation.h"

namespace jaco::sim {
namespace {

// Even after repeated mutation, a scenario must be valid in a scenario file.
TEST(VariationTest, VariationsAreScenarios) {
  const ClusterSubject subject;
  std::set<std::string> texts;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Prng prng(seed);
    Scenario scenario = subject.Draw(seed, subject.DrawOptions(seed));
    for (uint64_t i = 1; i <= 10; ++i) {
      const Scenario other =
          subject.Draw(seed + i, subject.DrawOptions(seed + i));
      scenario = Vary(scenario, other, prng);
      const std::string text = ScenarioText(scenario);
      const auto read = ParseScenario(text);
      ASSERT_TRUE(read.ok()) << read.status();
      EXPECT_EQ(ScenarioText(*read), text);
      texts.insert(text);
    }
  }
  EXPECT_GT(texts.size(), 190u);
}

}  // namespace
}  // namespace jaco::sim
