#include "jaco/net/peer/client_hello.h"

#include <cstddef>

#include "jaco/net/peer_protocol/frame_reader.h"

namespace jaco::net {
namespace {

// Reads the fields of RFC 8446. Fields that are cut short are truncated.
class TlsFields {
 public:
  explicit TlsFields(absl::string_view bytes) : rest_(bytes) {}

  absl::string_view rest() const { return rest_; }
  absl::string_view Bytes(size_t size) {
    const absl::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(bytes.size());
    return bytes;
  }
  size_t Number(size_t size) {
    size_t number = 0;
    for (const char byte : Bytes(size)) {
      number = number << 8 | static_cast<unsigned char>(byte);
    }
    return number;
  }
  // Reads a vector whose length takes `size` bytes.
  TlsFields Vector(size_t size) { return TlsFields(Bytes(Number(size))); }

 private:
  absl::string_view rest_;
};

PortProtocol ClassifyExtensions(TlsFields extensions) {
  constexpr size_t kServerName = 0;
  constexpr size_t kAlpn = 16;
  while (!extensions.rest().empty()) {
    const size_t type = extensions.Number(2);
    TlsFields list = extensions.Vector(2).Vector(2);
    if (type == kAlpn && list.rest() == kPeerCertificateAlpn) {
      return PortProtocol::kPeerCertificate;
    }
    if (type != kServerName) continue;
    list.Bytes(1);  // The type of the name.
    PeerHello hello;
    DecodeStart(list.Vector(2).rest(), &hello);
    if (hello.start != 0) return PortProtocol::kRaft;
  }
  return PortProtocol::kApi;
}

}  // namespace

std::optional<PortProtocol> ClassifyClientHello(absl::string_view bytes) {
  constexpr char kHandshakeRecord = 22;
  constexpr size_t kRecordHeaderBytes = 5;
  if (!bytes.empty() && bytes[0] != kHandshakeRecord) return PortProtocol::kApi;
  if (bytes.size() < kRecordHeaderBytes) return std::nullopt;
  TlsFields record(bytes);
  record.Bytes(3);  // The type and the version.
  const size_t size = record.Number(2);
  if (record.rest().size() < size) return std::nullopt;
  TlsFields hello(record.Bytes(size));
  hello.Bytes(1 + 3 + 2 + 32);  // The type, length, version and random value.
  hello.Vector(1);              // The session id.
  hello.Vector(2);              // The cipher suites.
  hello.Vector(1);              // The compression methods.
  return ClassifyExtensions(hello.Vector(2));
}

}  // namespace jaco::net
