#include "jaco/sim/cluster/lifecycle/scheduled_backups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "jaco/sim/cluster/world/testing/world_runner.h"

namespace jaco::sim {
namespace {

class SimBackupScheduleTest : public ::testing::Test {
 protected:
  SimBackupScheduleTest() {
    runner_.after_event = [this] { schedule_.AfterEvent(); };
    runner_.RunFor(Seconds(12));
  }

  std::string NewestBackup() {
    std::vector<std::string> names = schedule_.files().List("/backups").value();
    return "/backups/" + names.back();
  }
  std::string Finding() {
    return world_.findings().first().value_or(Violation()).detail;
  }
  void RestartServer() {
    world_.Crash(1, StopKind::kPowerLoss, Milliseconds(100));
    runner_.RunFor(Seconds(12));
  }

  Trace trace_{nullptr};
  World world_{1, SwarmOptions(), trace_};
  WorldRunner runner_{world_};
  SimBackupSchedule schedule_{world_, 1, Prng(1)};
};

TEST_F(SimBackupScheduleTest, BackupsResumeAfterARestart) {
  schedule_.Heal();
  EXPECT_THAT(schedule_.WhyNotCurrent(), ::testing::HasSubstr("no backup"));
  RestartServer();
  EXPECT_EQ(schedule_.WhyNotCurrent() + Finding(), "");
}

TEST_F(SimBackupScheduleTest, ReportsAnEarlyDeletion) {
  ASSERT_TRUE(schedule_.files().Remove(NewestBackup()).ok());
  EXPECT_THAT(Finding(), ::testing::HasSubstr("is deleted with only 0 of"));
}

TEST_F(SimBackupScheduleTest, ReportsABackupThatDoesNotSurviveARestart) {
  schedule_.files().FlipBit(NewestBackup(), 200, 0);
  RestartServer();
  EXPECT_THAT(Finding(), ::testing::HasSubstr("was reported as written"));
}

}  // namespace
}  // namespace jaco::sim
