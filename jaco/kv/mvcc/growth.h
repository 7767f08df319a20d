// Estimates how much a request grows the key store, for quota checks.

#ifndef JACO_KV_MVCC_GROWTH_H_
#define JACO_KV_MVCC_GROWTH_H_

#include <cstdint>

#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::kv {

// Returns the estimated number of bytes that the request adds, or 0 if the
// request only deletes keys.
int64_t BytesToAdd(const etcdserverpb::PutRequest& request);
int64_t BytesToAdd(const etcdserverpb::TxnRequest& request);
int64_t BytesToAdd(const etcdserverpb::LeaseGrantRequest& request);
int64_t BytesToAdd(const Command& command);

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_GROWTH_H_
