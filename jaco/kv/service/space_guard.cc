#include "jaco/kv/service/space_guard.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/mvcc/growth.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"

namespace jaco::server {
namespace {

// An upper bound on what a command adds to the store beyond its own size.
constexpr uint64_t kOverheadMax = 64 << 10;

}  // namespace

bool SpaceGuard::HasAlarm() const {
  return node_->state().Get<fsm::AlarmState>().IsRaised(etcdserverpb::NOSPACE);
}

bool SpaceGuard::IsCorrupt() const {
  return node_->state().Get<fsm::AlarmState>().IsRaised(etcdserverpb::CORRUPT);
}

// The stores of other servers than the leader are of slightly different sizes.
bool SpaceGuard::IsFull() const {
  return quota_bytes_ != 0 &&
         (used_bytes_ > quota_bytes_ ||
          (used_bytes_ > quota_bytes_ - quota_bytes_ / 8 && HasAlarm()));
}

// Parses the command only if the alarm is active or the quota is almost
// reached.
absl::Status SpaceGuard::Admit(absl::string_view payload) {
  const bool has_alarm = HasAlarm();
  const bool is_close =
      quota_bytes_ != 0 &&
      used_bytes_ + payload.size() + kOverheadMax > quota_bytes_;
  if (!has_alarm && !is_close) return absl::OkStatus();
  kv::Command command;
  if (!command.ParseFromArray(payload.data(),
                              static_cast<int>(payload.size()))) {
    return absl::OkStatus();
  }
  const auto added = static_cast<uint64_t>(kv::BytesToAdd(command));
  if (added == 0) return absl::OkStatus();
  if (!has_alarm && used_bytes_ + added <= quota_bytes_)
    return absl::OkStatus();
  // An import that does not fit must not stop the writes of other clients.
  if (!has_alarm && !command.has_import_step()) {
    RaiseAlarm("the key store has reached its quota");
  }
  return MakeError(ErrorCode::kDiskFull,
                   etcd::ErrorText(etcd::Error::kNoSpace));
}

void SpaceGuard::LogAlarmChange() {
  if (!node_->HasCaughtUp()) return;
  const bool has_alarm = HasAlarm();
  if (has_alarm == std::exchange(had_alarm_, has_alarm)) return;
  node_->env().logger->Write(
      has_alarm ? LogLevel::kWarning : LogLevel::kInfo, "keys",
      has_alarm ? "the NOSPACE alarm is active, so writes that add data fail; "
                  "run `jaco doctor`"
                : "the NOSPACE alarm is no longer active");
}

void SpaceGuard::OnLowDisk() {
  disk_.OnLowDisk();
  if (node_->HasCaughtUp() && !node_->state().Has(fsm::Feature::kSpaceQuorum)) {
    RaiseAlarm("it is low on disk space");
  }
}

void SpaceGuard::RaiseAlarm(std::string reason) {
  if (raising_ || HasAlarm() || node_->raft() == nullptr) return;
  raising_ = true;
  fsm::KeyAlarm alarm;
  alarm.set_node_id(node_->raft()->id().value());
  alarm.set_type(etcdserverpb::AlarmType::NOSPACE);
  AlarmService(node_).Set(
      std::move(alarm), /*raised=*/true,
      [this, reason = std::move(reason)](const absl::Status& status) {
        raising_ = false;
        if (!status.ok()) return;  // The next rejected command tries again.
        node_->env().logger->Write(
            LogLevel::kError, "keys",
            absl::StrCat("raised the NOSPACE alarm for ", node_->name(), ": ",
                         reason, "; free space, then run `jaco alarm disarm`"));
      });
}

}  // namespace jaco::server
