// Detects transactions that would write the same key twice.

#ifndef JACO_KV_MVCC_TOUCHED_KEYS_H_
#define JACO_KV_MVCC_TOUCHED_KEYS_H_

#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::kv {

// Returns true if operations that can run together put the same key twice, or
// both put and delete it. Nested transactions are included. Deletes may overlap
// each other. The cost is close to linear in the number of operations, however
// they are nested.
bool TouchesKeysTwice(const etcdserverpb::TxnRequest& request);

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_TOUCHED_KEYS_H_
