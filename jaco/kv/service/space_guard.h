// Enforces the key store's quota. Rejects commands that would exceed it, and
// raises the NOSPACE alarm, which makes every member reject commands that add
// data until an operator clears it. DiskSpaceMonitor handles full disks.

#ifndef JACO_KV_SERVICE_SPACE_GUARD_H_
#define JACO_KV_SERVICE_SPACE_GUARD_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/service/disk_space_monitor.h"
#include "jaco/server/node/node.h"

namespace jaco::server {

// Runs on the event loop thread.
class SpaceGuard {
 public:
  // The default quota. It is more than etcd recommends, and twice the size of
  // 10 million keys with 800-byte values.
  static constexpr uint64_t kQuotaBytes = uint64_t{32} << 30;

  // `node` must outlive this object.
  explicit SpaceGuard(Node* node) : node_(node), disk_(node) {}

  // Sets the quota for used_bytes(); 0 means unlimited. Garbage does not count,
  // because the store frees it by itself.
  void SetQuota(uint64_t bytes) { quota_bytes_ = bytes; }

  // Reports the current size of this server's store.
  void SetSize(uint64_t bytes, uint64_t garbage_bytes) {
    bytes_ = bytes;
    used_bytes_ = bytes - garbage_bytes;
  }
  uint64_t bytes() const { return bytes_; }
  uint64_t used_bytes() const { return used_bytes_; }
  uint64_t quota_bytes() const { return quota_bytes_; }

  // Returns true if the store is over its quota, or close to it while the alarm
  // is active.
  bool IsFull() const;

  // Checks on the leader whether the command in `payload` may be proposed. If
  // not, returns kDiskFull with the text of etcd's error. Deletions,
  // compactions, and lease revocations and expiries are always admitted.
  absl::Status Admit(absl::string_view payload);

  // Returns true if the CORRUPT alarm is active for any member.
  bool IsCorrupt() const;

  // Call this when the cluster state has changed.
  void LogAlarmChange();

  // See DiskSpaceMonitor. Below Feature::kSpaceQuorum, OnLowDisk raises an
  // alarm that an operator must clear.
  void SetDiskReserve(uint64_t bytes) { disk_.SetReserve(bytes); }
  void OnLowDisk();

 private:
  // Raises the NOSPACE alarm for this server, unless it is already active.
  void RaiseAlarm(std::string reason);
  // Returns true if the NOSPACE alarm is active for any member.
  bool HasAlarm() const;

  Node* const node_;
  DiskSpaceMonitor disk_;
  uint64_t quota_bytes_ = kQuotaBytes;
  uint64_t bytes_ = 0;
  uint64_t used_bytes_ = 0;
  bool raising_ = false;
  bool had_alarm_ = false;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_SPACE_GUARD_H_
