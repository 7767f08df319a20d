#include "jaco/kv/alarm/alarm_state.h"

#include <algorithm>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::fsm {

bool AlarmState::IsRaised(uint32_t type) const {
  return std::ranges::any_of(
      alarms(), [type](const auto& row) { return row.second.type() == type; });
}

void AlarmState::AddCommands(Commands* commands) {
  commands->Handle<KeyAlarmSet>(
      kCommand, [this](const CommandContext& context, const KeyAlarmSet& set) {
        return Set(context, set);
      });
}

absl::StatusOr<std::string> AlarmState::Set(const CommandContext& context,
                                            const KeyAlarmSet& set) {
  if (!context.has_cluster) {
    return MakeError(ErrorCode::kClusterUninitialized,
                     "cannot change alarms: the cluster is not initialized");
  }
  const std::string key = RowTraits<KeyAlarm>::KeyOf(set.alarm());
  const KeyAlarm* const active = alarms_.Find(key);
  if ((active != nullptr) == set.raised()) return std::string();
  if (active != nullptr && set.alarm().low_disk() && !active->low_disk()) {
    return std::string();
  }
  if (set.raised() && alarms().size() >= kAlarmsMax) {
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat("there are ", kAlarmsMax, " alarms already"));
  }
  if (set.raised()) {
    alarms_.Put(set.alarm());
  } else {
    alarms_.Remove(key);
  }
  context.Audit(AUDIT_TYPE_KEY_ALARM_SET, set.raised() ? "raised" : "cleared",
                key);
  return std::string();
}

}  // namespace jaco::fsm
