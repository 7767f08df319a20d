#include "jaco/kv/etcd/methods/write_quota.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"

namespace jaco::server {
namespace {

using etcd::Error;
using etcd::MakeError;
using etcdserverpb::AlarmMember;
using etcdserverpb::AlarmType;

bool HasAlarm(const EtcdContext& context, AlarmType type) {
  const EtcdCluster::Alarms alarms = context.cluster->alarms();
  return std::any_of(
      alarms.begin(), alarms.end(),
      [type](const AlarmMember& alarm) { return alarm.alarm() == type; });
}

}  // namespace

absl::Status CheckNotCorrupt(const EtcdContext& context) {
  return HasAlarm(context, AlarmType::CORRUPT) ? MakeError(Error::kCorrupt)
                                               : absl::OkStatus();
}

absl::Status CheckSpace(const EtcdContext& context, int64_t bytes) {
  if (absl::Status sound = CheckNotCorrupt(context); !sound.ok()) return sound;
  if (bytes == 0) return absl::OkStatus();
  if (HasAlarm(context, AlarmType::NOSPACE)) return MakeError(Error::kNoSpace);
  const int64_t quota = context.storage->quota_bytes();
  if (quota <= 0 || context.storage->used_bytes() + bytes <= quota) {
    return absl::OkStatus();
  }
  return MakeError(Error::kNoSpace);
}

void RefuseForSpace(const EtcdContext& context, std::shared_ptr<Call> call) {
  if (HasAlarm(context, AlarmType::NOSPACE)) {
    return call->Finish(MakeError(Error::kNoSpace));
  }
  AlarmMember alarm;
  alarm.set_memberid(context.cluster->self());
  alarm.set_alarm(AlarmType::NOSPACE);
  // If this fails, a later write raises the alarm again.
  context.cluster->SetAlarm(alarm, true,
                            [call = std::move(call)](const absl::Status&) {
                              call->Finish(MakeError(Error::kNoSpace));
                            });
}

}  // namespace jaco::server
