// Attaches the underlying jaco error to an etcd error. etcd clients see only
// etcd's text; operators see the cause.

#ifndef JACO_KV_PROTO_ERROR_CAUSE_H_
#define JACO_KV_PROTO_ERROR_CAUSE_H_

#include "absl/status/status.h"
#include "jaco/kv/proto/error.h"

namespace jaco::etcd {

// Like MakeError(error), but also attaches `cause`, which must not be OK.
absl::Status MakeError(Error error, const absl::Status& cause);

// Returns the cause that MakeError attached, including its code from
// jaco/base/error.h, or OK if there is none.
absl::Status CauseOf(const absl::Status& status);

}  // namespace jaco::etcd

#endif  // JACO_KV_PROTO_ERROR_CAUSE_H_
