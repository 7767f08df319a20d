#include "jaco/net/peer/shared_port.h"

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/system/error_code.hpp>
#include <chrono>
#include <list>
#include <utility>

#include "absl/strings/str_cat.h"

namespace jaco::net {

// Asio's handlers share this object, and may outlive the SharedPort.
class SharedPort::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(boost::asio::io_context& context, Logger* logger, Handler handler)
      : logger_(logger),
        handler_(std::move(handler)),
        acceptor_(context),
        accept_timer_(context) {}

  absl::StatusOr<uint16_t> Listen(absl::string_view host_port) {
    auto port = net::Listen(host_port, acceptor_);
    if (port.ok()) Accept();
    return port;
  }

  void Close() {
    Error ignored;
    acceptor_.close(ignored);
    accept_timer_.cancel();
    while (!pending_.empty()) Drop(*pending_.front());
  }

 private:
  using Error = boost::system::error_code;

  static constexpr auto kAcceptRetry = std::chrono::milliseconds(100);
  static constexpr auto kPeekRetry = std::chrono::milliseconds(10);
  static constexpr auto kHelloTimeout = std::chrono::seconds(5);
  // The ClientHello of another server is far shorter.
  static constexpr size_t kPeekBytes = 4096;

  // Its socket is open exactly while it is in `pending_`.
  struct Pending {
    explicit Pending(TcpSocket accepted)
        : socket(std::move(accepted)),
          deadline(socket.get_executor(), kHelloTimeout),
          retry(socket.get_executor()) {}

    TcpSocket socket;
    boost::asio::steady_timer deadline;
    boost::asio::steady_timer retry;
    std::array<char, kPeekBytes> bytes = {};
  };
  using PendingPtr = std::shared_ptr<Pending>;

  void Accept() {
    if (!acceptor_.is_open()) return;
    acceptor_.async_accept(
        [self = shared_from_this()](Error error, TcpSocket socket) {
          if (!self->acceptor_.is_open()) return;
          if (error) return self->AcceptLater(error);
          self->is_failing_ = false;
          // Otherwise the last TLS record of a response waits for a delayed
          // ACK.
          socket.set_option(boost::asio::ip::tcp::no_delay(true), error);
          self->Add(std::make_shared<Pending>(std::move(socket)));
          self->Accept();
        });
  }

  void AcceptLater(Error error) {
    if (!std::exchange(is_failing_, true)) {
      logger_->Write(LogLevel::kWarning, "net",
                     absl::StrCat("cannot accept connections: ",
                                  error.message(), "; retrying"));
    }
    accept_timer_.expires_after(kAcceptRetry);
    accept_timer_.async_wait(
        [self = shared_from_this()](Error) { self->Accept(); });
  }

  void Add(const PendingPtr& pending) {
    if (pending_.size() >= kPendingMax) Drop(*pending_.front());
    pending_.push_back(pending);
    pending->deadline.async_wait(
        [self = shared_from_this(), pending](Error) { self->Drop(*pending); });
    Peek(pending);
  }

  void Peek(const PendingPtr& pending) {
    pending->socket.async_receive(
        boost::asio::buffer(pending->bytes), TcpSocket::message_peek,
        [self = shared_from_this(), pending](Error error, size_t size) {
          if (error || !pending->socket.is_open()) return self->Drop(*pending);
          self->OnPeeked(pending, size);
        });
  }

  void OnPeeked(const PendingPtr& pending, size_t size) {
    const auto protocol = ClassifyClientHello({pending->bytes.data(), size});
    if (protocol.has_value() || size == kPeekBytes) {
      TcpSocket socket = std::move(pending->socket);
      Drop(*pending);
      return handler_(protocol.value_or(PortProtocol::kApi), std::move(socket));
    }
    // The socket stays readable, so waiting on it would spin.
    pending->retry.expires_after(kPeekRetry);
    pending->retry.async_wait([self = shared_from_this(), pending](Error) {
      if (pending->socket.is_open()) self->Peek(pending);
    });
  }

  // Does nothing if `pending` was dropped before.
  void Drop(Pending& pending) {
    const auto it =
        std::ranges::find_if(pending_, [&pending](const PendingPtr& other) {
          return other.get() == &pending;
        });
    if (it == pending_.end()) return;
    Error ignored;
    pending.socket.close(ignored);
    pending.deadline.cancel();
    pending.retry.cancel();
    pending_.erase(it);
  }

  Logger* const logger_;
  Handler handler_;
  TcpAcceptor acceptor_;
  boost::asio::steady_timer accept_timer_;
  bool is_failing_ = false;
  std::list<PendingPtr> pending_;  // Oldest first.
};

SharedPort::SharedPort(boost::asio::io_context& context, Logger* logger,
                       Handler handler)
    : impl_(std::make_shared<Impl>(context, logger, std::move(handler))) {}

SharedPort::~SharedPort() { impl_->Close(); }

absl::StatusOr<uint16_t> SharedPort::Listen(absl::string_view host_port) {
  return impl_->Listen(host_port);
}

}  // namespace jaco::net
