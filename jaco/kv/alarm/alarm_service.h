// Raises and clears alarms of the key store.

#ifndef JACO_KV_ALARM_ALARM_SERVICE_H_
#define JACO_KV_ALARM_ALARM_SERVICE_H_

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/alarm/alarm_state.pb.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/service.h"

namespace jaco::server {

class AlarmService final : public Service {
 public:
  static constexpr absl::string_view kName = "alarm";

  explicit AlarmService(NodeHandle* node) : node_(node) {}

  // Raises or clears `alarm`. Fails with the errors of a proposal or of
  // KeyAlarmSet.
  void Set(fsm::KeyAlarm alarm, bool raised,
           absl::AnyInvocable<void(absl::Status)> done);

 private:
  NodeHandle* const node_;
};

}  // namespace jaco::server

#endif  // JACO_KV_ALARM_ALARM_SERVICE_H_
