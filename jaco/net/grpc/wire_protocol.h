// Detects the protocol from a connection's first bytes, so that one port can
// serve gRPC and HTTP/1.1, with or without TLS.

#ifndef JACO_NET_GRPC_WIRE_PROTOCOL_H_
#define JACO_NET_GRPC_WIRE_PROTOCOL_H_

#include <cstddef>
#include <optional>

#include "absl/strings/string_view.h"

namespace jaco::net {

enum class WireProtocol {
  kHttp2,  // with prior knowledge: gRPC
  kHttp1,
  kTls,  // detect again on the decrypted bytes
  kUnknown,
};

// DetectProtocol never needs more bytes than this.
inline constexpr size_t kDetectBytesMax = 14;

// Returns the protocol of a connection that begins with `bytes`, or nullopt if
// more bytes are needed. The bytes are not consumed.
std::optional<WireProtocol> DetectProtocol(absl::string_view bytes);

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_WIRE_PROTOCOL_H_
