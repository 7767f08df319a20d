// A PeerLink over TCP and mutual TLS.

#ifndef JACO_NET_PEER_PEER_STREAM_H_
#define JACO_NET_PEER_PEER_STREAM_H_

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/system/error_code.hpp>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/host_port.h"
#include "jaco/base/time.h"
#include "jaco/env/pki.h"
#include "jaco/net/peer_protocol/peer_link.h"
#include "jaco/net/tcp_listen.h"
#include "jaco/net/tls/tls_identity.h"

namespace jaco::net {

class PeerStream final : public PeerLink {
 public:
  // `identity` must live until Close. It is null for plain text, which only
  // tests use.
  PeerStream(TcpSocket socket, const TlsIdentity* identity);
  PeerStream(const PeerStream&) = delete;
  PeerStream& operator=(const PeerStream&) = delete;

  void Connect(const HostPort& to, StepDone done) override;
  void AskFor(const std::string& name) override;
  // Also turns on TCP's keep-alive probes and turns off Nagle's algorithm.
  void Handshake(Side side, StepDone done) override;
  void Read(absl::Span<char> space, Done done) override;
  void Write(absl::Span<const absl::string_view> pieces, Done done) override;
  // Sends no TLS alert.
  void Close() override;

  std::string asked_for() override;
  bool heard() override;
  const env::NodeNames* peer() const override {
    return peer_ ? &*peer_ : nullptr;
  }
  std::string remote() override;
  absl::Status CheckPeer() override;
  absl::Status CheckTime() override;
  std::optional<Duration> RoundTrip() override;

 private:
  void OnHandshake(boost::system::error_code error, StepDone done);
  void WriteRecords(absl::Span<const absl::string_view> pieces, Done done);

  TcpSocket socket_;
  const TlsIdentity* const identity_;
  std::shared_ptr<TlsSetup> tls_;  // The credentials of the handshake.
  std::optional<boost::asio::ssl::stream<TcpSocket&>> ssl_;
  std::optional<env::NodeNames> peer_;
  std::array<boost::asio::const_buffer, 16> writing_;
  std::string records_;  // The TLS records that are being written.
};

}  // namespace jaco::net

#endif  // JACO_NET_PEER_PEER_STREAM_H_
