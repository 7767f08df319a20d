// The `grpc-timeout` header, which says how long a client waits for its call to
// finish.

#ifndef JACO_NET_GRPC_GRPC_TIMEOUT_H_
#define JACO_NET_GRPC_GRPC_TIMEOUT_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"

namespace jaco::net {

// Parses one to eight digits and a unit, as in "4989658u". Values too large for
// jaco::Duration saturate. Returns nullopt for invalid input.
std::optional<Duration> ParseGrpcTimeout(absl::string_view text);

// Formats `timeout`, rounded up to the next value that the notation can
// express. Negative values count as 0.
std::string FormatGrpcTimeout(Duration timeout);

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_GRPC_TIMEOUT_H_
