#include "jaco/cmd/sim/runner/situations.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/rare.h"
#include "jaco/cmd/sim/runner/verdict.h"

namespace jaco::sim {
namespace {

using ::testing::HasSubstr;

TEST(SituationsTest, CountsRunsAndListsSituationsThatNoneReached) {
  SituationCounts runs;
  for (int run = 0; run < 5; ++run) {
    for (int i = 2; i < run; ++i) JACO_RARE("test: a late run");
    if (runs.size() > SituationNames().size()) JACO_RARE("test: never");
    SeedReport report;
    report.situations = TakeSituationHits();
    CountRun(DecodeReport(Encode(report)).situations, runs);
  }
  EXPECT_THAT(SituationsText(runs), HasSubstr(" 2  test: a late run\n"));
  EXPECT_THAT(SituationsJson(runs), HasSubstr("\"test: never\":0"));
}

}  // namespace
}  // namespace jaco::sim
