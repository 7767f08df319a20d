#include "jaco/kv/service/apply/one_shot_timer.h"

#include <optional>

#include "gtest/gtest.h"
#include "jaco/base/time.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::server {
namespace {

TEST(OneShotTimerTest, RunsOnlyTheLatestTaskOfALiveTimer) {
  testing::ManualLoop loop;
  OneShotTimer(&loop).Start(Seconds(1), [] { ADD_FAILURE(); });
  OneShotTimer timer(&loop);
  timer.Start(Seconds(1), [] { ADD_FAILURE(); });
  std::optional<bool> armed_in_task;
  timer.Start(Seconds(2), [&] { armed_in_task = timer.armed(); });
  EXPECT_TRUE(timer.armed());
  loop.Advance(Seconds(2));
  EXPECT_EQ(armed_in_task, false);
}

}  // namespace
}  // namespace jaco::server
