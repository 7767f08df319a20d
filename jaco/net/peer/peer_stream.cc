#include "jaco/net/peer/peer_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <sys/socket.h>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <cstddef>
#include <utility>

#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/net/asio_reactor.h"

namespace jaco::net {
namespace {

namespace ssl = boost::asio::ssl;
using boost::system::error_code;

void SetOption(int fd, int level, int option, int value) {
  setsockopt(fd, level, option, &value, sizeof(value));
}

// Best effort: a socket that refuses an option still works.
void Configure(TcpSocket& socket) {
  constexpr int kSilenceSeconds = 10;
  const int fd = socket.native_handle();
  SetOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPIDLE, kSilenceSeconds);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPINTVL, 5);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPCNT, 3);
  SetOption(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, kSilenceSeconds * 1000);
}

struct PeerTransferHandler {
  void operator()(error_code error, size_t size) {
    error ? done(StreamError(error)) : done(size);
  }

  env::ByteStream::Done done;
};

}  // namespace

PeerStream::PeerStream(TcpSocket socket, const TlsIdentity* identity)
    : socket_(std::move(socket)),
      identity_(identity),
      tls_(identity == nullptr ? nullptr : identity->current()) {
  if (tls_ != nullptr) ssl_.emplace(socket_, tls_->peers());
}

void PeerStream::Connect(const HostPort& to, StepDone done) {
  error_code not_numeric;
  const auto address = boost::asio::ip::make_address(to.host, not_numeric);
  JACO_CHECK(!not_numeric);
  socket_.async_connect({address, to.port},
                        [done = std::move(done)](error_code error) mutable {
                          done(error ? StreamError(error) : absl::OkStatus());
                        });
}

void PeerStream::Read(absl::Span<char> space, Done done) {
  const boost::asio::mutable_buffer buffer(space.data(), space.size());
  if (ssl_) {
    ssl_->async_read_some(buffer, PeerTransferHandler{std::move(done)});
  } else {
    socket_.async_read_some(buffer, PeerTransferHandler{std::move(done)});
  }
}

void PeerStream::Write(absl::Span<const absl::string_view> pieces, Done done) {
  if (ssl_) return WriteRecords(pieces, std::move(done));
  size_t count = 0;
  for (const absl::string_view piece : pieces) {
    if (piece.empty() || count == writing_.size()) continue;
    writing_[count++] = {piece.data(), piece.size()};
  }
  socket_.async_write_some(absl::MakeConstSpan(writing_.data(), count),
                           PeerTransferHandler{std::move(done)});
}

// Asio's stream would make a system call for each record of 16 KiB.
void PeerStream::WriteRecords(absl::Span<const absl::string_view> pieces,
                              Done done) {
  constexpr size_t kWriteBytes = 128 << 10;
  SSL* const ssl = ssl_->native_handle();
  BIO* const output = SSL_get_wbio(ssl);
  records_.clear();
  size_t taken = 0;
  for (absl::string_view piece : pieces) {
    while (!piece.empty() && taken < kWriteBytes) {
      size_t size = 0;
      if (SSL_write_ex(ssl, piece.data(), piece.size(), &size) != 1) {
        ERR_clear_error();
        return boost::asio::post(
            socket_.get_executor(), [done = std::move(done)]() mutable {
              done(absl::AbortedError("the TLS connection has failed"));
            });
      }
      piece.remove_prefix(size);
      taken += size;
      const size_t end = records_.size();
      records_.resize(end + BIO_ctrl_pending(output));
      JACO_CHECK(BIO_read_ex(output, &records_[end], records_.size() - end,
                             &size) == 1);
    }
  }
  boost::asio::async_write(
      socket_, boost::asio::buffer(records_),
      [](error_code error, size_t) { return error ? 0 : 2 * kWriteBytes; },
      [taken, handler = PeerTransferHandler{std::move(done)}](
          error_code error, size_t) mutable { handler(error, taken); });
}

std::string PeerStream::remote() {
  error_code error;
  const auto endpoint = socket_.remote_endpoint(error);
  if (error) return "unknown";
  return JoinHostPort(endpoint.address().to_string(), endpoint.port());
}

// Uses TCP's own measurement, which needs no extra messages.
std::optional<Duration> PeerStream::RoundTrip() {
  tcp_info info = {};
  socklen_t size = sizeof(info);
  if (getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info,
                 &size) != 0) {
    return std::nullopt;
  }
  return Microseconds(info.tcpi_rtt);
}

void PeerStream::AskFor(const std::string& name) {
  if (ssl_) SSL_set_tlsext_host_name(ssl_->native_handle(), name.c_str());
}

std::string PeerStream::asked_for() {
  const char* const name = ssl_ ? SSL_get_servername(ssl_->native_handle(),
                                                     TLSEXT_NAMETYPE_host_name)
                                : nullptr;
  return name == nullptr ? "" : name;
}

bool PeerStream::heard() {
  return !ssl_ || BIO_number_read(SSL_get_rbio(ssl_->native_handle())) > 0;
}

void PeerStream::Handshake(Side side, StepDone done) {
  Configure(socket_);
  if (!ssl_) {
    boost::asio::post(
        socket_.get_executor(),
        [done = std::move(done)]() mutable { done(absl::OkStatus()); });
    return;
  }
  ssl_->async_handshake(
      side == Side::kDialled ? ssl::stream_base::client
                             : ssl::stream_base::server,
      [this, done = std::move(done)](error_code error) mutable {
        OnHandshake(error, std::move(done));
      });
}

void PeerStream::OnHandshake(error_code error, StepDone done) {
  // What this connection did wrong is not to be found by another's.
  ERR_clear_error();
  if (error) {
    const long verdict =
        SSL_get_verify_result(ssl_->native_handle());  // NOLINT
    return done(verdict == X509_V_OK
                    ? MakeError(ErrorCode::kPeerUnreachable, error.message())
                    : MakeError(ErrorCode::kPeerUntrusted,
                                X509_verify_cert_error_string(verdict)));
  }
  // From here on, WriteRecords takes the output.
  BIO* const output = BIO_new(BIO_s_mem());
  JACO_CHECK(output != nullptr);
  SSL_set0_wbio(ssl_->native_handle(), output);
  auto names = PeerNames(ssl_->native_handle(), tls_->names().cluster_id);
  if (!names.ok()) return done(names.status());
  peer_ = *std::move(names);
  done(absl::OkStatus());
}

absl::Status PeerStream::CheckPeer() {
  const std::shared_ptr<TlsSetup> tls = ssl_ ? identity_->current() : nullptr;
  return tls != nullptr ? tls->CheckPeer(ssl_->native_handle())
                        : absl::OkStatus();
}

absl::Status PeerStream::CheckTime() {
  return ssl_ ? tls_->CheckTime(ssl_->native_handle()) : absl::OkStatus();
}

void PeerStream::Close() {
  error_code ignored;
  socket_.close(ignored);
}

}  // namespace jaco::net
