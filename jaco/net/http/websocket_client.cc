#include "jaco/net/http/websocket_client.h"

#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace jaco::net {

WebSocketClient::WebSocketClient(UpgradedConnection connection)
    : connection_(std::move(connection)),
      codec_([](uint8_t* bytes, size_t size) {
        RAND_bytes(bytes, static_cast<int>(size));
      }) {
  // TLS may hold messages that arrived together with the response.
  if (connection_.tls != nullptr) Decrypt();
}

bool WebSocketClient::Read() {
  char bytes[64 << 10];
  const ssize_t size = recv(fd(), bytes, sizeof(bytes), 0);
  if (size <= 0) return size < 0 && errno == EAGAIN;
  if (connection_.tls == nullptr) {
    codec_.Feed({bytes, static_cast<size_t>(size)});
    return true;
  }
  BIO_write(SSL_get_rbio(connection_.tls), bytes, static_cast<int>(size));
  return Decrypt();
}

bool WebSocketClient::Decrypt() {
  char bytes[16 << 10];
  ERR_clear_error();
  for (size_t size = 0;
       SSL_read_ex(connection_.tls, bytes, sizeof(bytes), &size) == 1;)
    codec_.Feed({bytes, size});
  return SSL_get_error(connection_.tls, 0) == SSL_ERROR_WANT_READ;
}

bool WebSocketClient::Flush() {
  std::string bytes = codec_.TakeOutput();
  if (connection_.tls != nullptr && !bytes.empty()) {
    SSL_write(connection_.tls, bytes.data(), static_cast<int>(bytes.size()));
    BIO* const encrypted = SSL_get_wbio(connection_.tls);
    bytes.resize(BIO_ctrl_pending(encrypted));
    BIO_read(encrypted, bytes.data(), static_cast<int>(bytes.size()));
  }
  unsent_ += bytes;
  if (unsent_.empty()) return true;
  const ssize_t size = send(fd(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
  if (size >= 0) unsent_.erase(0, static_cast<size_t>(size));
  if (size < 0 && errno != EAGAIN) unsent_.clear();
  return unsent_.empty();
}

}  // namespace jaco::net
