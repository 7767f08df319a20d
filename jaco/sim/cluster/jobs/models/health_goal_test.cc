#include "jaco/sim/cluster/jobs/models/health_goal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "jaco/jobs/testing/job_rig.h"

namespace jaco::sim {
namespace {

TEST(HealthGoalTest, FindsFalseAlarmsAndUnreportedOutages) {
  jobs::testing::JobRig rig;
  rig.AddHosts(1);
  rig.Launch(jobs::testing::JobOf("web", 1));
  const std::string id = rig.Newest("web").id();
  EXPECT_THAT(HealthMismatch(rig.tables, {id}),
              ::testing::HasSubstr("runs, but its health is failing"));
  rig.Obey();
  EXPECT_EQ(HealthMismatch(rig.tables, {id}), "");
  EXPECT_THAT(HealthMismatch(rig.tables, {}),
              ::testing::HasSubstr("reports no problem"));
}

}  // namespace
}  // namespace jaco::sim
