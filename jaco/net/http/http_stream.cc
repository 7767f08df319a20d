#include "jaco/net/http/http_stream.h"

#include <openssl/err.h>
#include <openssl/sslerr.h>

#include <boost/asio/ssl/error.hpp>
#include <boost/asio/ssl/stream_base.hpp>
#include <utility>

namespace jaco::net {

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

void HttpStream::async_handshake(Handler handler) {
  ssl_->async_handshake(boost::asio::ssl::stream_base::server,
                        std::move(handler));
}

void HttpStream::async_shutdown(Handler handler) {
  ssl_->async_shutdown(std::move(handler));
}

void HttpStream::async_read_some(boost::asio::mutable_buffer buffer,
                                 TransferHandler handler) {
  if (!ssl_) return async_read_raw(buffer, std::move(handler));
  ssl_->async_read_some(buffer, std::move(handler));
}

void HttpStream::async_read_raw(boost::asio::mutable_buffer buffer,
                                TransferHandler handler) {
  plain_.async_read_some(buffer, std::move(handler));
}

void HttpStream::async_write_some(const WriteBuffers& buffers,
                                  TransferHandler handler) {
  if (ssl_) {
    ssl_->async_write_some(buffers, std::move(handler));
  } else {
    plain_.async_write_some(buffers, std::move(handler));
  }
}

}  // namespace jaco::net
