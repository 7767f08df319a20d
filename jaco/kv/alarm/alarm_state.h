// Alarms of the key store in the replicated state.

#ifndef JACO_KV_ALARM_ALARM_STATE_H_
#define JACO_KV_ALARM_ALARM_STATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/table.h"
#include "jaco/kv/alarm/alarm_state.pb.h"

namespace jaco::fsm {

template <>
struct RowTraits<KeyAlarm> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "key_alarm/";
  static Key KeyOf(const KeyAlarm& alarm) {
    return absl::StrCat(alarm.type(), "/",
                        absl::Hex(alarm.node_id(), absl::kZeroPad16));
  }
};

class AlarmState final : public Resource {
 public:
  static constexpr absl::string_view kName = "alarm";
  // The field number of KeyAlarmSet in a `Command`.
  static constexpr int kCommand = 1002;
  static constexpr size_t kAlarmsMax = 1'000;

  AlarmState(Tables* tables, const StateLimits& /*limits*/)
      : alarms_(tables, OnRestore::kReplaced) {}

  // Returns the active alarms, keyed by alarm type and node.
  const std::map<std::string, KeyAlarm>& alarms() const {
    return alarms_.rows();
  }
  // Returns true if any member has an alarm of this value of etcd's AlarmType.
  bool IsRaised(uint32_t type) const;

  void AddCommands(Commands* commands) override;

 private:
  absl::StatusOr<std::string> Set(const CommandContext& context,
                                  const KeyAlarmSet& set);

  Table<KeyAlarm> alarms_;
};

}  // namespace jaco::fsm

#endif  // JACO_KV_ALARM_ALARM_STATE_H_
