// Decompression of messages with `grpc-encoding: gzip`.

#ifndef JACO_NET_GRPC_GRPC_GZIP_H_
#define JACO_NET_GRPC_GRPC_GZIP_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::net {

// Decompresses one or more concatenated gzip members. Returns kInternal for
// invalid input, and kResourceExhausted as soon as the output exceeds
// `bytes_max`.
absl::StatusOr<std::string> GunzipMessage(absl::string_view compressed,
                                          size_t bytes_max);

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_GRPC_GZIP_H_
