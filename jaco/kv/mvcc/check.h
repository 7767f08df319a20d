// Request validation that does not depend on the contents of the store.
// Services validate a request before they propose it, and the state machine
// validates it again.
//
// These checks must never change their result for a command, because a newer
// version of jaco may replay that command from the log.

#ifndef JACO_KV_MVCC_CHECK_H_
#define JACO_KV_MVCC_CHECK_H_

#include <cstdint>

#include "absl/status/status.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/limits.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::kv {

// The maximum length of each of the three lists in a transaction. For a nested
// transaction, the limit is reduced by the longest list of the outer one.
inline constexpr int kTxnOperationsMax = kDefaultTxnOperations;
// The default maximum size of a command, leaving a few bytes for the log
// entry's framing.
inline constexpr int64_t kCommandFramingBytes = 16;
inline constexpr int64_t kCommandBytesMax =
    kDefaultRequestBytes - kCommandFramingBytes;
inline constexpr int64_t kLeaseTtlSecondsMax = 9'000'000'000;

// Each overload returns the error that etcd returns for an invalid request.
absl::Status Check(const etcdserverpb::RangeRequest& request);
absl::Status Check(const etcdserverpb::PutRequest& request);
absl::Status Check(const etcdserverpb::DeleteRangeRequest& request);
absl::Status Check(const etcdserverpb::TxnRequest& request,
                   int operations_max = kTxnOperationsMax);
absl::Status Check(const etcdserverpb::LeaseGrantRequest& request);
absl::Status Check(const Command& command);

// Returns an error if `command` is too large. Only services call this, not the
// state machine, so the limit may change between versions.
absl::Status CheckSize(const Command& command,
                       int64_t bytes_max = kCommandBytesMax);

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_CHECK_H_
