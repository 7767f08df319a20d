#include "jaco/net/http/http_stream.h"

#include <openssl/err.h>
#include <openssl/sslerr.h>
#include <poll.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/ssl/stream_base.hpp>
#include <boost/beast/core/error.hpp>
#include <chrono>
#include <cstddef>
#include <utility>

#include "jaco/net/asio_reactor.h"

namespace jaco::net {
namespace {

// One handler type for all transfers keeps the template instances few.
struct HttpTransferHandler {
  void operator()(boost::system::error_code error, size_t size) {
    if (!error) return done(size);
    done(error == boost::beast::error::timeout
             ? absl::DeadlineExceededError(error.message())
             : StreamError(error));
  }

  env::ByteStream::Done done;
};

}  // namespace

void HttpStream::Read(absl::Span<char> space, Done done) {
  const boost::asio::mutable_buffer buffer(space.data(), space.size());
  if (ssl_ && !shut_down_) {
    ssl_->async_read_some(buffer, HttpTransferHandler{std::move(done)});
  } else {
    plain_.async_read_some(buffer, HttpTransferHandler{std::move(done)});
  }
}

void HttpStream::Write(absl::Span<const absl::string_view> pieces, Done done) {
  std::array<boost::asio::const_buffer, 2> buffers;  // A header and a body.
  size_t count = 0;
  for (const absl::string_view piece : pieces) {
    if (piece.empty() || count == buffers.size()) continue;
    buffers[count++] = {piece.data(), piece.size()};
  }
  if (ssl_) {
    ssl_->async_write_some(buffers, HttpTransferHandler{std::move(done)});
  } else {
    plain_.async_write_some(buffers, HttpTransferHandler{std::move(done)});
  }
}

void HttpStream::Close() { plain_.close(); }

void HttpStream::SetTimeout(Duration timeout) {
  plain_.expires_after(std::chrono::nanoseconds(timeout.nanoseconds()));
}

void HttpStream::ClearTimeout() { plain_.expires_never(); }

void HttpStream::Cancel() { plain_.cancel(); }

bool HttpStream::HasHungUp() {
  pollfd socket = {plain_.socket().native_handle(), POLLRDHUP, 0};
  return poll(&socket, 1, /*timeout=*/0) > 0;
}

void HttpStream::ShutDown(bool close_notify, env::Task done) {
  if (ssl_ && close_notify) {
    return ssl_->async_shutdown(
        [this, done = std::move(done)](boost::system::error_code) mutable {
          ERR_clear_error();
          ShutDown(/*close_notify=*/false, std::move(done));
        });
  }
  boost::system::error_code ignored;
  plain_.socket().shutdown(boost::asio::socket_base::shutdown_send, ignored);
  shut_down_ = true;
  done();
}

void HttpStream::Handshake(absl::AnyInvocable<void(const absl::Status&)> done) {
  if (!ssl_) return done(absl::OkStatus());
  ssl_->async_handshake(
      boost::asio::ssl::stream_base::server,
      [this, done = std::move(done)](boost::system::error_code error) mutable {
        ERR_clear_error();
        if (!error) return done(absl::OkStatus());
        if (!heard()) return done(absl::OutOfRangeError(error.message()));
        done(absl::AbortedError(GoesOnWithoutTls(error) ? "it does not use TLS"
                                                        : error.message()));
      });
}

void HttpStream::HandshakeAsClient(
    absl::AnyInvocable<void(const absl::Status&)> done) {
  ssl_->async_handshake(
      boost::asio::ssl::stream_base::client,
      [done = std::move(done)](boost::system::error_code error) mutable {
        ERR_clear_error();
        done(error ? absl::AbortedError(error.message()) : absl::OkStatus());
      });
}

bool HttpStream::GoesOnWithoutTls(boost::system::error_code error) {
  if (error.category() != boost::asio::error::get_ssl_category()) return false;
  // OpenSSL recognizes only some HTTP methods; the others appear as a wrong
  // version number.
  const int reason = ERR_GET_REASON(static_cast<unsigned long>(error.value()));
  if (reason != SSL_R_HTTP_REQUEST && reason != SSL_R_HTTPS_PROXY_REQUEST &&
      reason != SSL_R_WRONG_VERSION_NUMBER) {
    return false;
  }
  ssl_.reset();
  return true;
}

}  // namespace jaco::net
