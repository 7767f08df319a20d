#include "jaco/kv/alarm/alarm_service.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/resource.h"
#include "jaco/kv/alarm/alarm_state.h"

namespace jaco::server {

void AlarmService::Set(fsm::KeyAlarm alarm, bool raised,
                       absl::AnyInvocable<void(absl::Status)> done) {
  fsm::KeyAlarmSet set;
  *set.mutable_alarm() = std::move(alarm);
  set.set_raised(raised);
  fsm::Command command;
  command.set_needs_level(static_cast<uint32_t>(set.alarm().low_disk()
                                                    ? fsm::Feature::kSpaceQuorum
                                                    : fsm::Feature::kKeys));
  node_->Propose(
      Caller{.identity = "system"},
      CommandWith(std::move(command), fsm::AlarmState::kCommand, set),
      [done = std::move(done)](const absl::StatusOr<std::string>& result,
                               raft::LogIndex) mutable {
        done(result.status());
      });
}

}  // namespace jaco::server
