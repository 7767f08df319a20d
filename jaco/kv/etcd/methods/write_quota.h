// Checks that refuse writes because of an alarm or because the store is full.

#ifndef JACO_KV_ETCD_METHODS_WRITE_QUOTA_H_
#define JACO_KV_ETCD_METHODS_WRITE_QUOTA_H_

#include <cstdint>

#include "absl/status/status.h"
#include "jaco/kv/etcd/method_table.h"

namespace jaco::server {

// Returns kCorrupt if a corruption alarm forbids all writes.
absl::Status CheckNotCorrupt(const EtcdContext& context);

// Like CheckNotCorrupt, but also returns kNoSpace if `bytes` do not fit in the
// quota. Exceeding the quota raises the alarm that stops such writes on every
// member. The leader checks again when it accepts the command
// (kv/service/space_guard.h).
absl::Status CheckSpace(const EtcdContext& context, int64_t bytes);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_WRITE_QUOTA_H_
