// Tests the leader's timers for periodic jobs when its clock or its state is
// set back.

#include "jaco/jobs/service/launcher.h"

#include <cstdint>
#include <deque>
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
  // Every launch that is not skipped must create a child.
  bool LaunchesAt(int64_t hour) {
    rig_.now_ms = hour * 3'600'000;
    std::optional<jobs::Launch> launch =
        launcher_.Next(rig_.tables, rig_.now_ms);
    if (!launch.has_value()) return false;
    jobs::SkipIfRestored(rig_.tables, audit_, clock_, *launch);
    jobs::Command command;
    *command.mutable_launch() = *launch;
    EXPECT_EQ(rig_.Do(command).child_id().empty(), launch->skip());
    return !launch->skip() || LaunchesAt(hour);
  }

  void RestoreAt(int64_t hour) {
    fsm::AuditEvent& event = audit_.emplace_back();
    event.set_type(fsm::AUDIT_TYPE_SNAPSHOT_RESTORED);
    event.set_index(rig_.Do("garbage {}").index());
    event.set_time_unix_ms(hour * 3'600'000);
  }

 private:
  jobs::testing::JobRig rig_;
  std::deque<fsm::AuditEvent> audit_;
  EventQueue queue_;
  SimClock clock_{queue_, {}};
  NullLogger logger_;
  jobs::Launcher launcher_{&clock_, &logger_, Duration()};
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

TEST_F(LauncherTest, SkipsTheTimesBeforeARestore) {
  RestoreAt(105);
  EXPECT_FALSE(LaunchesAt(105));
  EXPECT_TRUE(LaunchesAt(106));
}

TEST_F(LauncherTest, MakesUpForTimesMissedAfterARestore) {
  RestoreAt(105);
  EXPECT_TRUE(LaunchesAt(108));
}

}  // namespace
}  // namespace jaco::sim
