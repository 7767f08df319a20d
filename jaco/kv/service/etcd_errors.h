// Converts jaco's errors to the errors that etcd clients expect.

#ifndef JACO_KV_SERVICE_ETCD_ERRORS_H_
#define JACO_KV_SERVICE_ETCD_ERRORS_H_

#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/proto/error.h"

namespace jaco::server {

// Returns the etcd error that corresponds to `status`, with `status` as its
// cause. If etcd has no such error, returns only the gRPC code and the message.
// Returns OK and etcd errors unchanged.
//
// If a write may still take effect, the result is "request timed out" or
// "unhealthy cluster", never a rejection such as "no leader".
absl::Status EtcdErrorOf(const absl::Status& status);

// Like EtcdErrorOf, but returns "server stopped" if etcd has no such error, so
// that the client tries another server. Use it for requests to the key store,
// where every fault of the request itself is already an etcd error.
absl::Status EtcdErrorOrStopped(const absl::Status& status);

// Returns the etcd error whose text is `text`, if there is one.
std::optional<etcd::Error> FindEtcdError(absl::string_view text);

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_ETCD_ERRORS_H_
