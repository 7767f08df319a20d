#include "jaco/sim/report/situation_log.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/rare.h"
#include "jaco/sim/report/recorder.h"

namespace jaco::sim {
namespace {

TEST(SituationLogTest, LogsASituationOnceInTheEventThatReachedIt) {
  JACO_RARE("test: before the run");
  Recorder recorder({.events_max = 1});
  SituationLog log(recorder);
  log.OnLine({.event = 1, .label = {EventKind::kTask, 2}});
  for (int i = 0; i < 2; ++i) JACO_RARE("test: in the run");
  log.OnLine({.event = 2, .label = {EventKind::kTask, 3}});
  log.OnLine({.event = 3, .label = {EventKind::kTask, 3}});
  const RunRecord record = recorder.Take();
  ASSERT_THAT(record.lines, ::testing::SizeIs(2));
  EXPECT_EQ(record.lines[0].text, "rare: test: in the run");
  EXPECT_EQ(record.lines[0].event, 1u);
  EXPECT_EQ(record.lines[0].label.node, 2);
}

}  // namespace
}  // namespace jaco::sim
