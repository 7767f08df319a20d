#include "tools/bench/etcd/link.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

namespace jaco::bench {

Link::Link(uint16_t port, bool tls)
    : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  std::signal(SIGPIPE, SIG_IGN);
  if (socket_ < 0) return;
  const int on = 1;
  setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  alive_ = connect(socket_, reinterpret_cast<sockaddr*>(&address),
                   sizeof(address)) == 0 &&
           (!tls || ShakeHands());
  fcntl(socket_, F_SETFL, fcntl(socket_, F_GETFL) | O_NONBLOCK);
}

Link::~Link() {
  SSL_free(ssl_);
  close(socket_);
}

bool Link::ShakeHands() {
  static SSL_CTX* const kContext = SSL_CTX_new(TLS_client_method());
  constexpr unsigned char kProtocols[] = {2, 'h', '2'};
  ssl_ = SSL_new(kContext);
  SSL_set_alpn_protos(ssl_, kProtocols, sizeof(kProtocols));
  SSL_set_mode(ssl_, SSL_MODE_ENABLE_PARTIAL_WRITE |
                         SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_set_fd(ssl_, socket_);
  return SSL_connect(ssl_) == 1;
}

size_t Link::BytesOf(ptrdiff_t result) {
  if (result > 0) return static_cast<size_t>(result);
  if (ssl_ == nullptr) {
    alive_ = result < 0 && (errno == EAGAIN || errno == EINTR);
  } else {
    const int error = SSL_get_error(ssl_, static_cast<int>(result));
    alive_ = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
  }
  return 0;
}

size_t Link::Write(absl::string_view bytes) {
  if (!alive_) return 0;
  return BytesOf(ssl_ == nullptr ? send(socket_, bytes.data(), bytes.size(), 0)
                                 : SSL_write(ssl_, bytes.data(),
                                             static_cast<int>(bytes.size())));
}

absl::string_view Link::Read() {
  static char bytes[1 << 18];
  if (!alive_) return {};
  return {bytes,
          BytesOf(ssl_ == nullptr ? recv(socket_, bytes, sizeof(bytes), 0)
                                  : SSL_read(ssl_, bytes, sizeof(bytes)))};
}

}  // namespace jaco::bench
