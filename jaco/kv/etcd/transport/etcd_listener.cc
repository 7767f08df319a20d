#include "jaco/kv/etcd/transport/etcd_listener.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/counted_log.h"
#include "jaco/base/host_port.h"
#include "jaco/kv/etcd/wire/etcd_connections.h"
#include "jaco/net/asio_reactor.h"
#include "jaco/net/http/http_stream.h"
#include "jaco/net/http/tls_handshakes.h"
#include "jaco/net/pki/openssl_handles.h"
#include "jaco/net/tcp_listen.h"
#include "jaco/net/unix_socket.h"

namespace jaco::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

// The delay after a failed accept, for example when file descriptors have run
// out.
constexpr auto kAcceptPause = std::chrono::milliseconds(100);
// TCP keepalive settings. Nothing is written to an idle watch, so only
// keepalive probes detect that the client's host is gone. That takes two
// minutes.
constexpr int kQuestionAfterSeconds = 60;
constexpr int kQuestionEverySeconds = 10;
constexpr int kKeepAliveProbesMax = 6;
// Handshakes share one thread, so each one in progress extends the timeout of
// the next by this much.
constexpr auto kTimePerHandshake = std::chrono::milliseconds(4);

size_t ConnectionsMax() {
  rlimit files = {};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0)
    return EtcdListener::kConnectionsMax;
  const rlim_t left =
      files.rlim_cur -
      std::min<rlim_t>(files.rlim_cur, EtcdListener::kFilesForServer);
  return std::min<rlim_t>(EtcdListener::kConnectionsMax,
                          std::max(left, files.rlim_cur / 4));
}

template <int kName>
using TcpOption = asio::detail::socket_option::integer<IPPROTO_TCP, kName>;

void SetOptions(HttpSocket& socket) {
  error_code ignored;
  socket.set_option(asio::ip::tcp::no_delay(true), ignored);
  socket.set_option(TcpOption<TCP_KEEPIDLE>(kQuestionAfterSeconds), ignored);
  socket.set_option(TcpOption<TCP_KEEPINTVL>(kQuestionEverySeconds), ignored);
  socket.set_option(TcpOption<TCP_KEEPCNT>(kKeepAliveProbesMax), ignored);
  socket.set_option(asio::socket_base::keep_alive(true), ignored);
}

// Returns the common name of the client's verified certificate, or an empty
// string.
std::string CommonNameOf(SSL* connection) {
  constexpr int kNameBytesMax = 256;
  if (connection == nullptr) return "";
  const CertificatePtr certificate(SSL_get1_peer_certificate(connection));
  if (certificate == nullptr) return "";
  std::string name(kNameBytesMax, '\0');
  const int size =
      X509_NAME_get_text_by_NID(X509_get_subject_name(certificate.get()),
                                NID_commonName, name.data(), kNameBytesMax);
  name.resize(size < 0 ? 0 : static_cast<size_t>(size));
  return name;
}

}  // namespace

class EtcdListener::Impl final : public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::io_context& context, Logger* logger, EtcdBackend backend)
      : context_(context),
        backend_(std::move(backend)),
        refusals_(logger, LogLevel::kWarning, "etcd"),
        reactor_(context),
        connections_(&reactor_) {}

  absl::StatusOr<std::string> Listen(EtcdEndpoint endpoint) {
    auto port = std::make_unique<Port>(context_);
    const absl::Status status = endpoint.host_port.empty()
                                    ? OpenUnix(endpoint.socket_path, port.get())
                                    : OpenTcp(&endpoint.host_port, port.get());
    if (!status.ok()) return status;
    port->tls = endpoint.tls;
    port->backend = BackendFor(endpoint, backend_);
    if (port->tls && !secure_) {
      secure_ = std::make_unique<TlsHandshakes>(context_);
    }
    ports_.push_back(std::move(port));
    Accept(ports_.back().get());
    return endpoint.Url();
  }

  void UseTls(std::shared_ptr<asio::ssl::context> tls) {
    tls_ = std::move(tls);
  }

  void Finish(absl::AnyInvocable<void()> done) {
    StopListening();
    connections_.Finish(std::move(done));
  }

  void Close() {
    StopListening();
    connections_.Close();
  }

 private:
  struct Port {
    explicit Port(asio::io_context& context)
        : acceptor(context), timer(context) {}
    asio::basic_socket_acceptor<HttpSocket::protocol_type,
                                asio::io_context::executor_type>
        acceptor;
    asio::steady_timer timer;
    bool tls = false;
    EtcdBackend backend;
    std::optional<UnixListener> socket_file;
  };

  // Also replaces port 0 in `host_port` with the port that was chosen.
  absl::Status OpenTcp(std::string* host_port, Port* port) {
    TcpAcceptor acceptor(context_);
    const auto number = net::Listen(*host_port, acceptor);
    if (!number.ok()) return number.status();
    port->acceptor = std::move(acceptor);
    *host_port = JoinHostPort(ParseHostPort(*host_port)->host, *number);
    return absl::OkStatus();
  }

  static absl::Status OpenUnix(const std::string& path, Port* port) {
    auto file = UnixListener::Open(path);
    if (!file.ok()) return file.status();
    port->acceptor.assign({AF_UNIX, 0}, file->ReleaseDescriptor());
    port->socket_file.emplace(*std::move(file));
    return absl::OkStatus();
  }

  // ---- Accepting connections.

  void Accept(Port* port) {
    port->acceptor.async_accept(
        [self = shared_from_this(), port](error_code error, auto socket) {
          if (!port->acceptor.is_open()) return;
          if (error) {
            self->Refuse(absl::StrCat("cannot accept: ", error.message()));
            return self->AcceptAfter(port, kAcceptPause);
          }
          self->OnAccepted(port, std::move(socket));
          self->Accept(port);
        });
  }

  void AcceptAfter(Port* port, std::chrono::milliseconds pause) {
    port->timer.expires_after(pause);
    port->timer.async_wait([self = shared_from_this(), port](error_code) {
      if (port->acceptor.is_open()) self->Accept(port);
    });
  }

  void OnAccepted(Port* port, HttpSocket socket) {
    if (port->tls && tls_ == nullptr) return Refuse("there is no certificate");
    if (connections_.size() + handshakes_ >= connections_max_) {
      return Refuse(
          connections_max_ == kConnectionsMax
              ? "all connections are in use"
              : "all connections that the open file limit allows are in use");
    }
    if (!port->socket_file.has_value()) SetOptions(socket);
    if (!port->tls) return Serve(*port, std::move(socket), nullptr);
    ++handshakes_;
    secure_->Begin(
        std::move(socket), *tls_,
        [self = shared_from_this(), port](auto secured) {
          --self->handshakes_;
          if (!secured || self->secure_ == nullptr) return;
          self->Serve(*port, std::move(secured->socket),
                      std::move(secured->ssl));
        },
        kTimePerHandshake * handshakes_);
  }

  void Serve(const Port& port, HttpSocket socket, SslPtr ssl) {
    std::string name = CommonNameOf(ssl.get());
    connections_.Serve(
        std::make_unique<HttpStream>(std::move(socket), std::move(ssl)),
        std::move(name), &port.backend);
  }

  void Refuse(absl::string_view why) {
    refusals_.Write(reactor_.Now(), why,
                    absl::StrCat("closed the connection of a client: ", why));
  }

  void StopListening() {
    secure_.reset();
    error_code ignored;
    for (const auto& port : ports_) {
      port->acceptor.close(ignored);
      port->timer.cancel();
      port->socket_file.reset();
    }
  }

  asio::io_context& context_;
  const EtcdBackend backend_;
  const size_t connections_max_ = ConnectionsMax();
  CountedLog refusals_;
  std::shared_ptr<asio::ssl::context> tls_;
  std::vector<std::unique_ptr<Port>> ports_;
  std::unique_ptr<TlsHandshakes> secure_;  // null unless a port uses TLS
  size_t handshakes_ = 0;                  // TLS handshakes in progress
  AsioReactor reactor_;
  EtcdConnections connections_;
};

EtcdListener::EtcdListener(asio::io_context& context, Logger* logger,
                           EtcdBackend backend)
    : impl_(std::make_shared<Impl>(context, logger, std::move(backend))) {}

EtcdListener::~EtcdListener() { impl_->Close(); }

absl::StatusOr<std::string> EtcdListener::Listen(EtcdEndpoint endpoint) {
  return impl_->Listen(std::move(endpoint));
}

void EtcdListener::UseTls(std::shared_ptr<asio::ssl::context> tls) {
  impl_->UseTls(std::move(tls));
}

void EtcdListener::Finish(absl::AnyInvocable<void()> done) {
  impl_->Finish(std::move(done));
}

}  // namespace jaco::net
