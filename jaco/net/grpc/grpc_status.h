// The status of a gRPC call as encoded in its trailers. absl::StatusCode has
// the same values as gRPC, so callers see only an absl::Status.

#ifndef JACO_NET_GRPC_GRPC_STATUS_H_
#define JACO_NET_GRPC_GRPC_STATUS_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace jaco::net {

// Longer messages are truncated when encoded, because some clients reject
// header blocks above 8 KiB.
inline constexpr size_t kGrpcTextBytesMax = 4096;

// Encodes a status message for `grpc-message`, using %XX for '%' and for all
// bytes that are not printable ASCII.
std::string EncodeGrpcText(absl::string_view text);
// Reverses EncodeGrpcText. A '%' without two hexadecimal digits is kept as it
// is.
std::string DecodeGrpcText(absl::string_view text);

// Returns the status for the trailers `grpc-status` and `grpc-message`. The
// code is kUnknown if `code` is not a valid gRPC code.
absl::Status MakeGrpcStatus(absl::string_view code, absl::string_view text);

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_GRPC_STATUS_H_
