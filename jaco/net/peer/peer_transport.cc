#include "jaco/net/peer/peer_transport.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/net/asio_reactor.h"
#include "jaco/net/peer/peer_lookup.h"
#include "jaco/net/peer/peer_stream.h"
#include "jaco/net/peer_protocol/peer_link.h"
#include "jaco/net/tcp_listen.h"
#include "jaco/net/tls/tls_identity.h"

namespace jaco::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

// After a failed accept (no descriptors left): try again, not at once.
constexpr auto kAcceptPause = std::chrono::milliseconds(100);

class SocketDialer final : public PeerDialer {
 public:
  SocketDialer(asio::io_context& context, const TlsIdentity* tls)
      : context_(context), tls_(tls) {}

  bool ready() const override {
    return tls_ == nullptr || tls_->current() != nullptr;
  }
  void Resolve(const HostPort& name, Resolved done) override {
    LookUpPeer(context_, name.host, name.port, std::move(done));
  }
  std::unique_ptr<PeerLink> NewLink() override {
    return std::make_unique<PeerStream>(TcpSocket(context_), tls_);
  }

 private:
  asio::io_context& context_;
  const TlsIdentity* const tls_;
};

}  // namespace

// Shared with the handlers of the context, which may outlive the transport;
// after Close they find nothing to do.
class PeerTransport::Impl final : public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::io_context& context, Logger* logger, Prng prng, Self self,
       PeerTransportOptions options)
      : logger_(logger),
        tls_(options.tls),
        network_(std::make_shared<PeerNetwork>(
            std::make_unique<AsioReactor>(context),
            std::make_unique<SocketDialer>(context, options.tls), logger, prng,
            std::move(self), options)),
        acceptor_(context),
        accept_timer_(context) {
    JACO_CHECK((options.tls != nullptr) != options.plaintext_for_tests);
  }

  PeerNetwork& network() { return *network_; }
  uint16_t port() const { return port_; }
  absl::Status Listen(absl::string_view host_port);
  void OnAccepted(TcpSocket socket) {
    network_->OnAccepted(std::make_unique<PeerStream>(std::move(socket), tls_));
  }
  void Close();

 private:
  void Accept();

  Logger* const logger_;
  const TlsIdentity* const tls_;
  const std::shared_ptr<PeerNetwork> network_;
  TcpAcceptor acceptor_;
  asio::steady_timer accept_timer_;
  uint16_t port_ = 0;
  bool closed_ = false;
  bool accept_failing_ = false;  // said once an outage
};

absl::Status PeerTransport::Impl::Listen(absl::string_view host_port) {
  const auto port = net::Listen(host_port, acceptor_);
  if (!port.ok()) return port.status();
  port_ = *port;
  Accept();
  return absl::OkStatus();
}

void PeerTransport::Impl::Accept() {
  acceptor_.async_accept(
      [self = shared_from_this()](error_code error, TcpSocket socket) {
        if (self->closed_) return;
        if (!error) {
          self->accept_failing_ = false;
          self->OnAccepted(std::move(socket));
          return self->Accept();
        }
        if (!std::exchange(self->accept_failing_, true)) {
          self->logger_->Write(LogLevel::kWarning, "net",
                               absl::StrCat("cannot accept connections: ",
                                            error.message(), "; retrying"));
        }
        self->accept_timer_.expires_after(kAcceptPause);
        self->accept_timer_.async_wait([self](error_code) {
          if (!self->closed_) self->Accept();
        });
      });
}

void PeerTransport::Impl::Close() {
  closed_ = true;
  error_code ignored;
  acceptor_.close(ignored);
  accept_timer_.cancel();
  network_->Close();
}

PeerTransport::PeerTransport(asio::io_context& context, Logger* logger,
                             Prng prng, Self self, PeerTransportOptions options)
    : impl_(std::make_shared<Impl>(context, logger, prng, std::move(self),
                                   options)) {}

PeerTransport::~PeerTransport() { impl_->Close(); }

absl::Status PeerTransport::Listen(absl::string_view host_port) {
  return impl_->Listen(host_port);
}

void PeerTransport::Adopt(TcpSocket socket) {
  impl_->OnAccepted(std::move(socket));
}

uint16_t PeerTransport::port() const { return impl_->port(); }

uint64_t PeerTransport::refused() const { return impl_->network().refused(); }

const std::map<env::PeerId, PeerTransport::Traffic>& PeerTransport::traffic()
    const {
  return impl_->network().traffic();
}

void PeerTransport::Send(const env::PeerAddress& to, env::FramePtr frame) {
  impl_->network().Send(to, std::move(frame));
}

void PeerTransport::Probe(const env::PeerAddress& at,
                          absl::AnyInvocable<void(bool)> done) {
  impl_->network().Probe(at, std::move(done));
}

void PeerTransport::OnCredentials() { impl_->network().OnCredentials(); }

void PeerTransport::Bind(env::FrameReceiver* receiver) {
  impl_->network().Bind(receiver);
}

}  // namespace jaco::net
