#include "jaco/sim/cluster/regions/rollout_rules.h"

#include "gtest/gtest.h"

namespace jaco::sim {
namespace {

class RolloutRulesTest : public testing::Test {
 protected:
  using Stage = RolloutRules::Stage;

  RolloutRulesTest() {
    rules_.OnSubmitted("job", {"east", "west"}, /*max_parallel=*/1);
    rules_.OnStage("job", "east", Stage::kPending);
  }

  std::string found_;
  RolloutRules rules_{[this](absl::string_view, const std::string& detail) {
    found_ += detail;
  }};
};

TEST_F(RolloutRulesTest, RegionsRunOneAfterTheOther) {
  rules_.OnStage("job", "west", Stage::kPending);
  for (const char* const region : {"east", "west"}) {
    EXPECT_NE(rules_.Unfinished(), "");
    rules_.OnStage("job", region, Stage::kRunning);
    rules_.OnStage("job", region, Stage::kFinished);
  }
  EXPECT_EQ(rules_.Unfinished(), "");
  EXPECT_EQ(found_, "");
}

TEST_F(RolloutRulesTest, NoRegionStartsBeforeAllHaveTheJob) {
  rules_.OnStage("job", "east", Stage::kRunning);
  EXPECT_TRUE(found_.ends_with("region west lacks the job")) << found_;
}

TEST_F(RolloutRulesTest, AtMostMaxParallelRegionsRun) {
  rules_.OnStage("job", "west", Stage::kRunning);
  EXPECT_TRUE(found_.ends_with("it is not its turn")) << found_;
  rules_.OnStage("job", "east", Stage::kRunning);
  EXPECT_TRUE(found_.ends_with("max_parallel regions run")) << found_;
}

}  // namespace
}  // namespace jaco::sim
