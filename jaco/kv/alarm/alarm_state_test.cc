#include "jaco/kv/alarm/alarm_state.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "jaco/app/state_resources.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/testing.h"
#include "jaco/kv/alarm/alarm_state.pb.h"

namespace jaco::fsm {
namespace {

class AlarmStateTest : public ::testing::Test {
 protected:
  AlarmStateTest() { testing::ApplyNext(state_, testing::Init()); }

  void Set(uint64_t node, uint32_t type, bool raised) {
    KeyAlarmSet set;
    set.mutable_alarm()->set_node_id(node);
    set.mutable_alarm()->set_type(type);
    set.set_raised(raised);
    const ApplyResult result = testing::ApplyNext(
        state_, CommandWith(testing::FromLocal(), AlarmState::kCommand, set));
    EXPECT_TRUE(result.status.ok()) << result.status;
  }

  ClusterState state_ = NewClusterState();
};

TEST_F(AlarmStateTest, KeepsAlarmsUntilTheyAreCleared) {
  Set(7, 1, true);
  Set(8, 1, true);
  Set(7, 2, true);
  EXPECT_EQ(state_.Get<AlarmState>().alarms().size(), 3);
  Set(7, 1, false);
  EXPECT_EQ(state_.Get<AlarmState>().alarms().size(), 2);
}

TEST_F(AlarmStateTest, ClearingALowDiskAlarmKeepsAQuotaAlarm) {
  Set(7, 1, true);
  KeyAlarmSet clear;
  *clear.mutable_alarm() = state_.Get<AlarmState>().alarms().begin()->second;
  clear.mutable_alarm()->set_low_disk(true);
  testing::ApplyNext(
      state_, CommandWith(testing::FromLocal(), AlarmState::kCommand, clear));
  EXPECT_EQ(state_.Get<AlarmState>().alarms().size(), 1);
}

TEST_F(AlarmStateTest, AuditsOnlyChanges) {
  Set(7, 1, true);
  const auto digest = state_.digest();
  Set(7, 1, true);
  Set(8, 1, false);
  EXPECT_EQ(state_.digest(), digest);
}

}  // namespace
}  // namespace jaco::fsm
