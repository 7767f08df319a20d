// Checks that refuse writes because of an alarm or because the store is full.

#ifndef JACO_KV_ETCD_METHODS_WRITE_QUOTA_H_
#define JACO_KV_ETCD_METHODS_WRITE_QUOTA_H_

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "jaco/kv/etcd/call.h"

namespace jaco::server {

struct EtcdContext;

// Returns kCorrupt if a corruption alarm forbids all writes.
absl::Status CheckNotCorrupt(const EtcdContext& context);

// Like CheckNotCorrupt, but also returns kNoSpace if `bytes` do not fit in the
// quota. The leader checks again when it accepts the command
// (kv/service/space_guard.h).
absl::Status CheckSpace(const EtcdContext& context, int64_t bytes);

// Raises the alarm that stops writes on every member, and then finishes `call`
// with kNoSpace. A client that gets the error therefore also sees the alarm.
void RefuseForSpace(const EtcdContext& context, std::shared_ptr<Call> call);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_WRITE_QUOTA_H_
