// Tests the leader's timers for periodic jobs when its clock is set back.

#include "jaco/jobs/service/launcher.h"

#include <cstdint>
#include <optional>

#include "gtest/gtest.h"
#include "jaco/base/logger.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/sim_clock.h"

namespace jaco::sim {
namespace {

// An hourly job whose last launch was in hour 100 of the Unix epoch.
class LauncherTest : public ::testing::Test {
 protected:
  void SetUp() override {
    jobs::Job job = jobs::testing::JobOf("cron", 1);
    job.set_type(jobs::JOB_TYPE_BATCH);
    job.mutable_periodic()->add_crons("@hourly");
    rig_.Register(job);
    ASSERT_TRUE(LaunchesAt(100));
    ASSERT_FALSE(LaunchesAt(100));
  }

  // Returns true if the launcher proposes a launch at the start of `hour`.
  // Every proposed launch must create a child.
  bool LaunchesAt(int64_t hour) {
    rig_.now_ms = hour * 3'600'000;
    const std::optional<jobs::Launch> launch =
        launcher_.Next(rig_.tables, rig_.now_ms);
    if (!launch.has_value()) return false;
    jobs::Command command;
    *command.mutable_launch() = *launch;
    EXPECT_NE(rig_.Do(command).child_id(), "");
    return true;
  }

 private:
  jobs::testing::JobRig rig_;
  EventQueue queue_;
  SimClock clock_{queue_, {}};
  NullLogger logger_;
  server::Launcher launcher_{&clock_, &logger_, Duration()};
};

TEST_F(LauncherTest, ContinuesAfterTheClockIsSetBackByDays) {
  EXPECT_FALSE(LaunchesAt(10));
  EXPECT_TRUE(LaunchesAt(11));
  EXPECT_FALSE(LaunchesAt(11));
  EXPECT_TRUE(LaunchesAt(12));
}

TEST_F(LauncherTest, FollowsASecondStepBack) {
  EXPECT_FALSE(LaunchesAt(50));
  EXPECT_FALSE(LaunchesAt(10));
  EXPECT_TRUE(LaunchesAt(11));
}

TEST_F(LauncherTest, PausesWithinADayOfTheLastLaunch) {
  for (int hour = 75; hour <= 100; ++hour) {
    EXPECT_FALSE(LaunchesAt(hour)) << hour;
  }
  EXPECT_TRUE(LaunchesAt(101));
}

}  // namespace
}  // namespace jaco::sim
