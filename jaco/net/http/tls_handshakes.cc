#include "jaco/net/http/tls_handshakes.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/system/error_code.hpp>
#include <chrono>
#include <utility>

namespace jaco::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using Descriptor = asio::posix::stream_descriptor;

constexpr auto kTimeout = std::chrono::seconds(5);

HttpSocket::protocol_type ProtocolOf(const HttpSocket& socket) {
  error_code ignored;
  return socket.local_endpoint(ignored).protocol();
}

// Owns an open socket while it is passed between threads.
class Handle {
 public:
  explicit Handle(int fd) : fd_(fd) {}
  Handle(Handle&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Handle& operator=(Handle&&) = delete;
  ~Handle() {
    if (fd_ >= 0) ::close(fd_);
  }
  int Release() { return std::exchange(fd_, -1); }

 private:
  int fd_;
};

}  // namespace

// One handshake. OpenSSL reads directly from the socket and never beyond the
// handshake, so no application data is lost at the handover.
class TlsHandshakes::Handshake final
    : public std::enable_shared_from_this<Handshake> {
 public:
  Handshake(asio::io_context& thread, asio::io_context& loop, HttpSocket socket,
            SslPtr ssl, Done done)
      : loop_(loop),
        protocol_(ProtocolOf(socket)),
        descriptor_(thread, socket.release()),
        timer_(thread),
        ssl_(std::move(ssl)),
        done_(std::move(done)) {
    descriptor_.native_non_blocking(true);
    SSL_set_fd(ssl_.get(), descriptor_.native_handle());
  }

  void Start(std::chrono::milliseconds timeout) {
    timer_.expires_after(timeout);
    timer_.async_wait([self = shared_from_this()](error_code error) {
      if (!error) self->End(false);
    });
    Step();
  }

 private:
  void Step() {
    const int result = SSL_accept(ssl_.get());
    const int error = SSL_get_error(ssl_.get(), result);
    ERR_clear_error();
    if (result == 1) return End(true);
    if (error == SSL_ERROR_WANT_READ) return Await(Descriptor::wait_read);
    if (error == SSL_ERROR_WANT_WRITE) return Await(Descriptor::wait_write);
    End(false);
  }

  void Await(Descriptor::wait_type what) {
    descriptor_.async_wait(what, [self = shared_from_this()](error_code error) {
      if (self->done_ == nullptr) return;
      error ? self->End(false) : self->Step();
    });
  }

  void End(bool secured) {
    if (done_ == nullptr) return;
    timer_.cancel();
    asio::post(
        loop_, [&loop = loop_, protocol = protocol_, secured,
                handle = Handle(descriptor_.release()), ssl = std::move(ssl_),
                done = std::exchange(done_, nullptr)]() mutable {
          if (!secured) return done(std::nullopt);
          done(Secured{.socket = HttpSocket(loop, protocol, handle.Release()),
                       .ssl = std::move(ssl)});
        });
  }

  asio::io_context& loop_;
  const HttpSocket::protocol_type protocol_;
  Descriptor descriptor_;
  asio::steady_timer timer_;
  SslPtr ssl_;
  Done done_;  // null once finished
};

TlsHandshakes::TlsHandshakes(asio::io_context& loop)
    : loop_(loop),
      context_(1),
      work_(context_.get_executor()),
      thread_([this] { context_.run(); }) {}

TlsHandshakes::~TlsHandshakes() {
  context_.stop();
  thread_.join();
}

void TlsHandshakes::Begin(HttpSocket socket, asio::ssl::context& tls, Done done,
                          std::chrono::milliseconds extra_time) {
  SslPtr ssl(SSL_new(tls.native_handle()));
  auto handshake = std::make_shared<Handshake>(
      context_, loop_, std::move(socket), std::move(ssl), std::move(done));
  asio::post(context_, [handshake = std::move(handshake), extra_time] {
    handshake->Start(kTimeout + extra_time);
  });
}

}  // namespace jaco::net
