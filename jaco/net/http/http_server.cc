#include "jaco/net/http/http_server.h"

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/net/api/source.h"
#include "jaco/net/asio_reactor.h"
#include "jaco/net/http/http_stream.h"
#include "jaco/net/http1/http_session.h"
#include "jaco/net/pki/openssl_handles.h"
#include "jaco/net/tcp_listen.h"
#include "jaco/net/unix_socket.h"

namespace jaco::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using LoopExecutor = asio::io_context::executor_type;
using UnixAcceptor =
    asio::basic_socket_acceptor<asio::local::stream_protocol, LoopExecutor>;

// After a failed accept (no descriptors left): try again, not at once.
constexpr auto kAcceptPause = std::chrono::milliseconds(100);

}  // namespace

class HttpServer::Impl final : public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::io_context& context, Logger* logger, HttpHandler handler,
       HttpServerOptions options)
      : context_(context),
        logger_(logger),
        reactor_(context),
        service_(std::make_shared<HttpService>(&reactor_, logger,
                                               std::move(handler), options)),
        unix_acceptor_(context),
        unix_accept_timer_(context) {}

  HttpService& service() { return *service_; }

  absl::Status ListenUnix(absl::string_view path, absl::string_view group) {
    auto listener = UnixListener::Open(path, group);
    if (!listener.ok()) return listener.status();
    error_code error;
    unix_acceptor_.assign(asio::local::stream_protocol(),
                          listener->ReleaseDescriptor(), error);
    unix_listener_.emplace(*std::move(listener));
    if (error) return absl::InternalError(error.message());
    Accept(unix_acceptor_, unix_accept_timer_, nullptr);
    return absl::OkStatus();
  }

  absl::StatusOr<uint16_t> ListenTcp(absl::string_view host_port,
                                     const TlsIdentity* tls,
                                     Authenticate authenticate,
                                     std::function<bool(int)> admits = {}) {
    const auto endpoint = ParseListener(host_port);
    if (!endpoint.ok()) return endpoint.status();
    if (tls == nullptr && !admits && !endpoint->address().is_loopback()) {
      return absl::InvalidArgumentError(
          absl::StrCat("plain HTTP is for loopback only, not for ", host_port));
    }
    auto listener = std::make_unique<TcpListener>(context_);
    const auto port = Listen(host_port, listener->acceptor);
    if (!port.ok()) return port;
    listener->tls = tls;
    listener->admits = std::move(admits);
    listener->authenticate =
        std::make_shared<Authenticate>(std::move(authenticate));
    Accept(listener->acceptor, listener->accept_timer, listener.get());
    tcp_listeners_.push_back(std::move(listener));
    return port;
  }

  void Adopt(TcpSocket socket, Security security) {
    error_code error;
    const auto remote = socket.remote_endpoint(error);
    if (error) return;
    ServeTls(std::move(socket), std::move(security.tls),
             {.authenticate = std::make_shared<Authenticate>(
                  std::move(security.authenticate)),
              .address = SourceOf(remote.address().to_string())});
  }

  void Finish(absl::AnyInvocable<void()> done) {
    StopListening();
    service_->Finish(std::move(done));
  }

  void Close() {
    StopListening();
    // What they capture may be about to go.
    for (const auto& listener : tcp_listeners_) *listener->authenticate = {};
    service_->Close();
  }

 private:
  struct TcpListener {
    explicit TcpListener(asio::io_context& context)
        : acceptor(context), accept_timer(context) {}
    TcpAcceptor acceptor;
    asio::steady_timer accept_timer;
    const TlsIdentity* tls = nullptr;  // null: plain HTTP
    std::shared_ptr<Authenticate> authenticate;
    std::function<bool(int)> admits;
  };

  void StopListening() {
    error_code ignored;
    unix_acceptor_.close(ignored);
    unix_accept_timer_.cancel();
    unix_listener_.reset();
    for (const auto& listener : tcp_listeners_) {
      listener->acceptor.close(ignored);
      listener->accept_timer.cancel();
    }
  }

  // `listener` is null for the unix socket. `timer` is of this acceptor alone:
  // to set one again ends the wait of whoever had set it.
  template <typename Acceptor>
  void Accept(Acceptor& acceptor, asio::steady_timer& timer,
              TcpListener* listener) {
    acceptor.async_accept([self = shared_from_this(), &acceptor, &timer,
                           listener](error_code error, auto socket) {
      if (!acceptor.is_open()) return;
      if (!error) {
        self->accept_failing_ = false;
        self->OnAccepted(std::move(socket), listener);
        return self->Accept(acceptor, timer, listener);
      }
      if (!std::exchange(self->accept_failing_, true)) {
        self->logger_->Write(LogLevel::kWarning, "http",
                             absl::StrCat("cannot accept connections: ",
                                          error.message(), "; retrying"));
      }
      timer.expires_after(kAcceptPause);
      timer.async_wait([self, &acceptor, &timer, listener](error_code) {
        if (acceptor.is_open()) self->Accept(acceptor, timer, listener);
      });
    });
  }

  template <typename Socket>
  void OnAccepted(Socket socket, TcpListener* listener) {
    HttpListener from;
    if constexpr (std::is_same_v<typename Socket::protocol_type,
                                 asio::ip::tcp>) {
      if (listener->admits && !listener->admits(socket.native_handle())) return;
      from.authenticate = listener->authenticate;
      error_code error;
      // Otherwise the last TLS record of a response waits for a delayed ACK.
      socket.set_option(asio::ip::tcp::no_delay(true), error);
      const auto remote = socket.remote_endpoint(error);
      if (!error) from.address = SourceOf(remote.address().to_string());
      if (listener->tls != nullptr) {
        return ServeTls(std::move(socket), listener->tls->api(),
                        std::move(from));
      }
    }
    service_->Serve(
        std::make_unique<HttpStream>(HttpSocket(std::move(socket)), SslPtr()),
        std::move(from));
  }

  void ServeTls(TcpSocket socket, std::shared_ptr<asio::ssl::context> tls,
                HttpListener from) {
    if (tls == nullptr) {
      return service_->OnTurnedAway(from.address,
                                    "this server has no certificate yet");
    }
    service_->Serve(std::make_unique<HttpStream>(HttpSocket(std::move(socket)),
                                                 std::move(tls)),
                    std::move(from));
  }

  asio::io_context& context_;
  Logger* logger_;
  AsioReactor reactor_;
  const std::shared_ptr<HttpService> service_;
  UnixAcceptor unix_acceptor_;
  std::vector<std::unique_ptr<TcpListener>> tcp_listeners_;
  asio::steady_timer unix_accept_timer_;
  std::optional<UnixListener> unix_listener_;
  bool accept_failing_ = false;  // said once an outage
};

HttpServer::HttpServer(asio::io_context& context, Logger* logger,
                       HttpHandler handler, HttpServerOptions options)
    : impl_(std::make_shared<Impl>(context, logger, std::move(handler),
                                   options)) {}

HttpServer::~HttpServer() { impl_->Close(); }

void HttpServer::ShareArchivePlace(const HttpServer& other) {
  impl_->service().ShareArchivePlace(other.impl_->service());
}

void HttpServer::ReportUnsentTo(std::function<void(size_t)> report) {
  impl_->service().ReportUnsentTo(std::move(report));
}

absl::Status HttpServer::ListenUnix(absl::string_view path,
                                    absl::string_view group) {
  return impl_->ListenUnix(path, group);
}

void HttpServer::Adopt(TcpSocket socket, Security security) {
  impl_->Adopt(std::move(socket), std::move(security));
}

RequestHandle HttpServer::ServeForwarded(ForwardedCall call) {
  return impl_->service().ServeForwarded(std::move(call));
}

void HttpServer::OpenTo(IsOpen is_open) {
  impl_->service().OpenTo(std::move(is_open));
}

void HttpServer::HearAnyway(Recognize recognize) {
  impl_->service().HearAnyway(std::move(recognize));
}

void HttpServer::Finish(absl::AnyInvocable<void()> done) {
  impl_->Finish(std::move(done));
}

HttpServerCounts HttpServer::counts() const {
  return impl_->service().counts();
}

absl::StatusOr<uint16_t> HttpServer::ListenTls(absl::string_view host_port,
                                               const TlsIdentity* tls,
                                               Authenticate authenticate) {
  return impl_->ListenTcp(host_port, tls, std::move(authenticate));
}

absl::StatusOr<uint16_t> HttpServer::ListenPlain(
    absl::string_view host_port, Authenticate authenticate,
    std::function<bool(int)> admits) {
  return impl_->ListenTcp(host_port, nullptr, std::move(authenticate),
                          std::move(admits));
}

absl::StatusOr<uint16_t> HttpServer::ListenLoopback(absl::string_view host_port,
                                                    Authenticate authenticate) {
  return impl_->ListenTcp(host_port, nullptr, std::move(authenticate));
}

}  // namespace jaco::net
