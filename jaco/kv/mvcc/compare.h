// Evaluates the comparisons of a transaction.

#ifndef JACO_KV_MVCC_COMPARE_H_
#define JACO_KV_MVCC_COMPARE_H_

#include "absl/status/statusor.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Returns true if `compare` holds for the latest rows. `compare` must have
// passed `Check`. Propagates errors from `rows`.
absl::StatusOr<bool> Holds(const etcdserverpb::Compare& compare, Store& rows);

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_COMPARE_H_
