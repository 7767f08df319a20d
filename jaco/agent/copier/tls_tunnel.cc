#include "jaco/agent/copier/tls_tunnel.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <csignal>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/copier/child.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/net/pki/openssl_handles.h"

namespace jaco::agent::copier {
namespace {

constexpr Duration kHandshakeTimeout = Seconds(10);
constexpr Duration kTunnelCloseTimeout = Seconds(60);
constexpr Duration kTunnelIdleTimeout = Seconds(3600);
constexpr int kRelayBytes = 256 << 10;

net::KeyPtr KeyFromBytes(const std::string& bytes) {
  return net::KeyPtr(EVP_PKEY_new_raw_private_key(
      EVP_PKEY_ED25519, nullptr, reinterpret_cast<const uint8_t*>(bytes.data()),
      bytes.size()));
}

std::string PublicText(const EVP_PKEY* key) {
  std::string bytes(kPrivateKeyBytes, '\0');
  size_t size = bytes.size();
  if (key == nullptr || EVP_PKEY_get_id(key) != EVP_PKEY_ED25519 ||
      EVP_PKEY_get_raw_public_key(key, reinterpret_cast<uint8_t*>(bytes.data()),
                                  &size) != 1) {
    return "";
  }
  return absl::Base64Escape(bytes);
}

// A certificate only carries the key, which is compared after the handshake.
net::SslPtr NewSession(const std::string& private_key) {
  const net::KeyPtr key = KeyFromBytes(private_key);
  const net::CertificatePtr certificate(X509_new());
  const std::unique_ptr<SSL_CTX, net::FreeWith<SSL_CTX_free>> context(
      SSL_CTX_new(TLS_method()));
  if (!key || !certificate || !context) return nullptr;
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), 0);
  if (X509_set_pubkey(certificate.get(), key.get()) != 1 ||
      X509_sign(certificate.get(), key.get(), nullptr) == 0 ||
      SSL_CTX_use_certificate(context.get(), certificate.get()) != 1 ||
      SSL_CTX_use_PrivateKey(context.get(), key.get()) != 1 ||
      SSL_CTX_set_min_proto_version(context.get(), TLS1_3_VERSION) != 1) {
    return nullptr;
  }
  SSL_CTX_set_verify(context.get(),
                     SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     [](int, X509_STORE_CTX*) { return 1; });
  SSL_CTX_set_num_tickets(context.get(), 0);
  SSL_CTX_set_read_ahead(context.get(), 1);
  SSL_CTX_set_default_read_buffer_len(context.get(), kRelayBytes);
  return net::SslPtr(SSL_new(context.get()));
}

// Returns the poll events that a call waits for, or 0 if it has failed.
int16_t WantedEvents(const SSL* session, int result) {
  const int error = SSL_get_error(session, result);
  if (error == SSL_ERROR_WANT_READ) return POLLIN;
  return error == SSL_ERROR_WANT_WRITE ? POLLOUT : 0;
}

// A host that disappears is noticed within a minute.
void TuneSocket(int socket) {
  const int options[][3] = {{SOL_SOCKET, SO_KEEPALIVE, 1},
                            {IPPROTO_TCP, TCP_NODELAY, 1},
                            {IPPROTO_TCP, TCP_KEEPIDLE, 15},
                            {IPPROTO_TCP, TCP_KEEPINTVL, 5},
                            {IPPROTO_TCP, TCP_KEEPCNT, 8}};
  for (const auto& [level, name, value] : options)
    setsockopt(socket, level, name, &value, sizeof(value));
  fcntl(socket, F_SETFL, O_NONBLOCK);
}

// Copies in both directions until the peer closes the connection.
class Relay {
 public:
  Relay(SSL* session, int plain) : session_(session), plain_(plain) {}

  int Run() {
    env::KeepOnly({SSL_get_fd(session_), plain_});
    while (!peer_closed_ || !incoming_.empty()) {
      plain_events_ = tls_events_ = 0;
      const bool has_sent = Send();
      if (Receive() || has_sent) continue;
      pollfd entries[] = {Entry(plain_, plain_events_),
                          Entry(SSL_get_fd(session_), tls_events_)};
      if (poll(entries, 2,
               static_cast<int>(kTunnelIdleTimeout.milliseconds())) == 0)
        break;
    }
    return 0;
  }

 private:
  static pollfd Entry(int fd, int events) {
    return {events == 0 ? -1 : fd, static_cast<int16_t>(events)};
  }

  // The next two functions return false if they have to wait.
  bool Send() {
    if (has_sent_all_) return false;
    if (outgoing_bytes_ <= 0)
      outgoing_bytes_ = static_cast<int>(
          recv(plain_, out_.data(), out_.size(), MSG_DONTWAIT));
    if (outgoing_bytes_ < 0 && errno == EAGAIN) {
      plain_events_ |= POLLIN;
      return false;
    }
    if (outgoing_bytes_ > 0) {
      const int result = Write();
      if (result > 0) return true;
      if (WaitsForTls(result)) return false;
    }
    // The protocols inside detect truncation, so close_notify is not needed.
    shutdown(SSL_get_fd(session_), SHUT_WR);
    has_sent_all_ = true;
    return true;
  }

  bool Receive() {
    if (incoming_.empty()) Read();
    if (incoming_.empty()) return peer_closed_;
    const ssize_t sent = send(plain_, incoming_.data(), incoming_.size(),
                              MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno == EAGAIN) {
      plain_events_ |= POLLOUT;
      return false;
    }
    incoming_.remove_prefix(sent < 0 ? incoming_.size()
                                     : static_cast<size_t>(sent));
    return true;
  }

  // The cork joins the records of 16 KiB into larger segments.
  int Write() {
    Cork(1);
    const int result = SSL_write(session_, out_.data(), outgoing_bytes_);
    Cork(0);
    if (result > 0) outgoing_bytes_ = 0;
    return result;
  }

  void Cork(int value) const {
    setsockopt(SSL_get_fd(session_), IPPROTO_TCP, TCP_CORK, &value,
               sizeof(value));
  }

  void Read() {
    int size = 0;
    while (size < kRelayBytes) {
      const int result =
          SSL_read(session_, in_.data() + size, kRelayBytes - size);
      if (result <= 0) {
        peer_closed_ = !WaitsForTls(result);
        break;
      }
      size += result;
    }
    incoming_ = {in_.data(), static_cast<size_t>(size)};
  }

  bool WaitsForTls(int result) {
    const int events = WantedEvents(session_, result);
    tls_events_ |= events;
    return events != 0;
  }

  SSL* const session_;
  const int plain_;
  std::vector<char> in_ = std::vector<char>(kRelayBytes);
  std::vector<char> out_ = std::vector<char>(kRelayBytes);
  absl::string_view incoming_;
  int outgoing_bytes_ = 0;
  int plain_events_ = 0;
  int tls_events_ = 0;
  bool has_sent_all_ = false;
  bool peer_closed_ = false;
};

absl::Status Handshake(const Worker& worker, SSL* session, bool is_server) {
  const env::PosixClock clock;
  const Instant deadline = clock.Now() + kHandshakeTimeout;
  while (true) {
    ERR_clear_error();
    const int result = is_server ? SSL_accept(session) : SSL_connect(session);
    if (result == 1) return absl::OkStatus();
    const int16_t events = WantedEvents(session, result);
    if (events == 0) return absl::UnavailableError("the TLS handshake failed");
    const absl::Status status =
        worker.Await(SSL_get_fd(session), events, deadline - clock.Now());
    if (!status.ok()) return status;
  }
}

}  // namespace

std::string PublicKeyOf(const std::string& private_key) {
  return PublicText(KeyFromBytes(private_key).get());
}

absl::StatusOr<Tunnel> Tunnel::Open(const Worker& worker,
                                    env::Descriptor socket, bool is_server,
                                    const std::vector<std::string>& peer_keys) {
  TuneSocket(socket.get());
  const net::SslPtr session = NewSession(worker.order().private_key());
  if (!session || SSL_set_fd(session.get(), socket.get()) != 1)
    return absl::InternalError("cannot set up TLS: " + net::TakeOpenSslError());
  const absl::Status status = Handshake(worker, session.get(), is_server);
  if (!status.ok()) return status;
  Tunnel tunnel;
  tunnel.peer_key_ =
      PublicText(X509_get0_pubkey(SSL_get0_peer_certificate(session.get())));
  if (tunnel.peer_key_.empty() ||
      !absl::c_linear_search(peer_keys, tunnel.peer_key_))
    return absl::UnauthenticatedError("the peer has another node's key");
  ERR_clear_error();
  auto ends = NewSocketPair();
  if (ends[0].ok())
    tunnel.relay_ =
        Child::Fork([&] { return Relay(session.get(), ends[1].get()).Run(); });
  if (!tunnel.relay_.ok()) return env::ErrnoStatus("start", "a relay", errno);
  tunnel.plain_ = std::move(ends[0]);
  return tunnel;
}

void Tunnel::Close() {
  plain_ = env::Descriptor();
  relay_.Finish(kTunnelCloseTimeout);
}

}  // namespace jaco::agent::copier
