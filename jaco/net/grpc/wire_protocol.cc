#include "jaco/net/grpc/wire_protocol.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"

namespace jaco::net {
namespace {

constexpr absl::string_view kHttp2Preface = "PRI * HTTP/2.0";
static_assert(kHttp2Preface.size() == kDetectBytesMax);
constexpr char kTlsHandshake = 0x16;

}  // namespace

std::optional<WireProtocol> DetectProtocol(absl::string_view bytes) {
  if (bytes.empty()) return std::nullopt;
  if (bytes.front() == kTlsHandshake) return WireProtocol::kTls;
  if (absl::StartsWith(bytes, kHttp2Preface)) return WireProtocol::kHttp2;
  // Wait for more bytes: "P" may start PRI, POST or PUT.
  if (absl::StartsWith(kHttp2Preface, bytes)) return std::nullopt;
  // HTTP methods are in upper case.
  return absl::ascii_isupper(bytes.front()) ? WireProtocol::kHttp1
                                            : WireProtocol::kUnknown;
}

}  // namespace jaco::net
