// Tells from its first bytes which protocol a TLS connection will speak.

#ifndef JACO_NET_PEER_CLIENT_HELLO_H_
#define JACO_NET_PEER_CLIENT_HELLO_H_

#include <optional>

#include "absl/strings/string_view.h"

namespace jaco::net {

// The length-prefixed ALPN list of a server that authenticates with an etcd
// peer certificate. The name is part of the wire format.
inline constexpr absl::string_view kPeerCertificateAlpn = "\x0bjaco-peer/1";

enum class PortProtocol {
  kRaft,             // The server name is one that EncodeStart makes.
  kPeerCertificate,  // The ALPN list is kPeerCertificateAlpn.
  kApi,              // Everything else, including bytes that are not TLS.
};

// Returns the protocol that the ClientHello in the first TLS record of `bytes`
// requests, or nullopt if that record is incomplete. This only chooses who
// performs the handshake, and proves nothing about the client.
std::optional<PortProtocol> ClassifyClientHello(absl::string_view bytes);

}  // namespace jaco::net

#endif  // JACO_NET_PEER_CLIENT_HELLO_H_
