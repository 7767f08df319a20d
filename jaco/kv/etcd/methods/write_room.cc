#include "jaco/kv/etcd/methods/write_room.h"

#include <algorithm>
#include <cstdint>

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

bool HasAlarm(const EtcdContext& parts, AlarmType type) {
  const EtcdCluster::Alarms alarms = parts.cluster->alarms();
  return std::any_of(
      alarms.begin(), alarms.end(),
      [type](const AlarmMember& alarm) { return alarm.alarm() == type; });
}

}  // namespace

absl::Status CheckNotCorrupt(const EtcdContext& parts) {
  return HasAlarm(parts, AlarmType::CORRUPT) ? MakeError(Error::kCorrupt)
                                             : absl::OkStatus();
}

absl::Status CheckRoom(const EtcdContext& parts, int64_t bytes) {
  if (absl::Status sound = CheckNotCorrupt(parts); !sound.ok()) return sound;
  if (bytes == 0) return absl::OkStatus();
  if (HasAlarm(parts, AlarmType::NOSPACE)) return MakeError(Error::kNoSpace);
  const int64_t quota = parts.storage->quota_bytes();
  if (quota <= 0 || parts.storage->size_bytes() + bytes <= quota) {
    return absl::OkStatus();
  }
  AlarmMember alarm;
  alarm.set_memberid(parts.cluster->self());
  alarm.set_alarm(AlarmType::NOSPACE);
  // If this fails, a later write raises the alarm again.
  parts.cluster->SetAlarm(alarm, true, [](const absl::Status&) {});
  return MakeError(Error::kNoSpace);
}

}  // namespace jaco::server
