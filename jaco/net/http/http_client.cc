#include "jaco/net/http/http_client.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/base/version.h"
#include "jaco/net/http/http2_socket.h"
#include "jaco/net/http/upgraded_connection.h"
#include "jaco/net/http1/beast_limits.h"
#include "jaco/net/interrupt.h"
#include "jaco/net/name_lookup.h"
#include "jaco/net/pki/names.h"
#include "jaco/net/pki/openssl_handles.h"
#include "jaco/net/pki/verify_error.h"
#include "jaco/net/tls/bootstrap_psk.h"
#include "jaco/net/unix_socket.h"

namespace jaco::net {
namespace {

namespace http = boost::beast::http;

constexpr size_t kAnswerBytesMax = size_t{256} << 20;
// Of somebody who may be anybody.
constexpr size_t kUnverifiedBytesMax = 64 << 10;

std::string Reason(int error) { return std::generic_category().message(error); }

absl::Status ConnectError(absl::string_view path, int error) {
  switch (error) {
    case ENOENT:
    case ENOTDIR:
      return absl::UnavailableError(absl::StrCat(
          "no --server given and local socket ", path, " is not available"));
    case ECONNREFUSED:
      return absl::UnavailableError(
          absl::StrCat("nothing is listening on local socket ", path,
                       ": connection refused; is jacod running?"));
    case EACCES:
    case EPERM:
      return absl::PermissionDeniedError(
          absl::StrCat("no permission to use local socket ", path,
                       "; run as root or as a member of group jaco"));
    default:
      return absl::UnavailableError(absl::StrCat(
          "cannot connect to local socket ", path, ": ", Reason(error)));
  }
}

class Channel {
 public:
  virtual ~Channel() = default;
  virtual absl::Status Write(absl::string_view data) = 0;
  // 0 at the end of the stream.
  virtual absl::StatusOr<size_t> Read(char* out, size_t size) = 0;
};

// Reads one byte at a time, so that a parser leaves what follows its message.
class UnbufferedChannel final : public Channel {
 public:
  explicit UnbufferedChannel(Channel& inner) : inner_(inner) {}
  absl::Status Write(absl::string_view data) override {
    return inner_.Write(data);
  }
  absl::StatusOr<size_t> Read(char* out, size_t /*size*/) override {
    return inner_.Read(out, 1);
  }

 private:
  Channel& inner_;
};

// A non-blocking socket whose calls wait until a deadline.
class Connection final : public Channel {
 public:
  // `interrupt` may be null.
  Connection(int fd, absl::string_view path, absl::Time deadline,
             const Interrupt* interrupt = nullptr)
      : fd_(fd),
        path_(path),
        deadline_(deadline),
        interrupt_fd_(interrupt == nullptr ? -1 : interrupt->fd()) {}
  ~Connection() override { close(fd_); }

  int fd() const { return fd_; }
  void DisableNagle() const {
    const int on = 1;
    setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  }
  void SetDeadline(absl::Time deadline) { deadline_ = deadline; }
  // From now on the deadline is so far behind the last bytes.
  void SetTimeout(absl::Duration patience) { patience_ = patience; }

  absl::Status Write(absl::string_view data) override {
    while (!data.empty()) {
      const ssize_t n = send(fd_, data.data(), data.size(), MSG_NOSIGNAL);
      if (n >= 0) {
        data.remove_prefix(static_cast<size_t>(n));
      } else if (const absl::Status status = Wait(errno, POLLOUT);
                 !status.ok()) {
        return status;
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<size_t> Read(char* out, size_t size) override {
    while (true) {
      const ssize_t n = recv(fd_, out, size, 0);
      if (n > 0 && patience_) deadline_ = absl::Now() + *patience_;
      if (n >= 0) return static_cast<size_t>(n);
      const absl::Status status = Wait(errno, POLLIN);
      if (!status.ok()) return status;
    }
  }

  // After a call that failed with `error`: waits until it is worth repeating.
  absl::Status Wait(int error, short events) {
    if (error == EINTR) return absl::OkStatus();
    if (error != EAGAIN && error != EINPROGRESS) {
      return absl::UnavailableError(
          absl::StrCat("connection to ", path_, " broke: ", Reason(error)));
    }
    const absl::Duration left = deadline_ - absl::Now();
    pollfd entries[] = {{.fd = fd_, .events = events, .revents = 0},
                        {.fd = interrupt_fd_, .events = POLLIN, .revents = 0}};
    const int wait_ms = static_cast<int>(
        std::max<int64_t>(0, absl::ToInt64Milliseconds(left) + 1));
    if (left <= absl::ZeroDuration() || poll(entries, 2, wait_ms) == 0) {
      return absl::DeadlineExceededError(
          absl::StrCat("no response from ", path_, " in time"));
    }
    if (entries[1].revents != 0) {
      return absl::UnavailableError(
          absl::StrCat("the call to ", path_, " was interrupted"));
    }
    return absl::OkStatus();
  }

 private:
  int fd_;
  absl::string_view path_;
  absl::Time deadline_;
  std::optional<absl::Duration> patience_;
  int interrupt_fd_;
};

absl::StatusOr<int> Connect(absl::string_view path, absl::Time deadline) {
  const auto address = UnixAddress(path);
  if (!address.ok()) return address.status();
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return ConnectError(path, errno);
  while (connect(fd, reinterpret_cast<const sockaddr*>(&*address),
                 sizeof(*address)) != 0) {
    const int error = errno;
    // A full backlog: unix sockets cannot be polled for that.
    if (error == EAGAIN && absl::Now() < deadline) {
      absl::SleepFor(absl::Milliseconds(10));
      continue;
    }
    close(fd);
    return ConnectError(path, error);
  }
  return fd;
}

using AnswerParser = http::response_parser<http::string_body>;

// Hands over what there is of the body; false: no more is wanted.
bool TakeBody(AnswerParser& parser, const TakePiece& take) {
  if (!parser.is_header_done() || parser.get().result_int() / 100 != 2) {
    return true;
  }
  const std::string piece = std::exchange(parser.get().body(), "");
  return piece.empty() || take(piece);
}

// `take` may be null.
absl::StatusOr<HttpAnswer> ReadAnswer(Channel& connection,
                                      absl::string_view path, size_t bytes_max,
                                      const TakePiece& take) {
  AnswerParser parser;
  if (take == nullptr) {
    parser.body_limit(bytes_max);
  } else {
    parser.body_limit(boost::none);
  }
  // The parser may need what came before together with what comes: it keeps
  // nothing itself while it is in the header.
  std::string pending;
  boost::beast::error_code error;
  while (!parser.is_done()) {
    char bytes[16 << 10];
    const auto size = connection.Read(bytes, sizeof(bytes));
    if (!size.ok()) return size.status();
    if (*size == 0) {
      if (!parser.got_some()) {
        return absl::UnavailableError(
            absl::StrCat(path, " closed the connection without a response"));
      }
      parser.put_eof(error);
    } else {
      pending.append(bytes, *size);
      if (parser.chunked() && pending.size() < kLastChunkBytes) continue;
      parser.eager(true);
      pending.erase(0, parser.put(boost::asio::buffer(pending), error));
      if (error == http::error::need_more) {
        error = {};
        if (pending.size() > kUnparsedBytesMax) {
          error = http::error::header_limit;
        }
      }
    }
    if (error == http::error::partial_message) {
      return absl::UnavailableError(absl::StrCat(
          path, " closed the connection in the middle of its response"));
    }
    if (error) {
      return absl::InternalError(
          absl::StrCat(path, " did not respond with HTTP: ", error.message()));
    }
    if (take != nullptr && !TakeBody(parser, take)) break;
  }
  const auto digest = parser.get()["Digest"];
  return HttpAnswer{static_cast<int>(parser.get().result_int()),
                    std::move(parser.get().body()),
                    std::string(digest.data(), digest.size())};
}

// Sends a request and reads the answer. `name` is for messages.
absl::StatusOr<HttpAnswer> Exchange(Channel& connection, absl::string_view name,
                                    const std::string& request,
                                    size_t bytes_max = kAnswerBytesMax,
                                    const TakePiece& take = nullptr) {
  const absl::Status written = connection.Write(request);
  auto answer = ReadAnswer(connection, name, bytes_max, take);
  // A server that refuses a request may answer before it was sent whole.
  if (!answer.ok() && !written.ok()) return written;
  return answer;
}

// The value of the Authorization header; empty: there is none.
std::string AuthorizationOf(const HttpRemote& remote) {
  if (remote.token.empty()) return "";
  return absl::StrCat(remote.bare_token ? "" : "Bearer ", remote.token);
}

std::string Request(absl::string_view method, absl::string_view target,
                    absl::string_view host, absl::string_view authorization,
                    absl::string_view body, bool keep = false,
                    absl::string_view type = "application/json") {
  return absl::StrCat(
      method, " ", target, " HTTP/1.1\r\nHost: ", host, "\r\nUser-Agent: jaco/",
      kVersion, "\r\nAccept: application/json\r\nConnection: ",
      keep ? "keep-alive" : "close", "\r\n",
      authorization.empty() ? "" : "Authorization: ", authorization,
      authorization.empty() ? "" : "\r\n", "Content-Type: ", type,
      "\r\nContent-Length: ", body.size(), "\r\n\r\n", body);
}

struct FreeAddresses {
  void operator()(addrinfo* list) const { freeaddrinfo(list); }
};

// To one numeric address.
absl::StatusOr<std::unique_ptr<Connection>> ConnectTo(
    const std::string& address, const HttpRemote& remote,
    absl::string_view name, absl::Time deadline) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* at = nullptr;
  getaddrinfo(address.c_str(), absl::StrCat(remote.port).c_str(), &hints, &at);
  const std::unique_ptr<addrinfo, FreeAddresses> owner(at);
  const auto failure = [name](int error) {
    return absl::UnavailableError(
        absl::StrCat("cannot connect to ", name, ": ", Reason(error)));
  };
  if (at == nullptr) return failure(EADDRNOTAVAIL);
  const int fd =
      socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return failure(errno);
  auto connection =
      std::make_unique<Connection>(fd, name, deadline, remote.interrupt);
  int error = connect(fd, at->ai_addr, at->ai_addrlen) == 0 ? 0 : errno;
  if (error == EINPROGRESS) {
    const absl::Status waited = connection->Wait(error, POLLOUT);
    if (!waited.ok()) return waited;
    socklen_t size = sizeof(error);
    getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
  }
  if (error != 0) return failure(error);
  return connection;
}

// Calls `talk` with a connection to each address of the host, until it returns
// OK. None of them takes the time of those that follow to connect. The error
// is the last one; that somebody is not to be trusted says less than others,
// because it may be this very host.
absl::Status AtEachAddress(
    const HttpRemote& remote, absl::string_view name, absl::Time deadline,
    absl::FunctionRef<absl::Status(std::unique_ptr<Connection>)> talk) {
  const auto addresses = LookUpName(remote.host, deadline, remote.interrupt);
  if (!addresses.ok()) {
    return absl::Status(addresses.status().code(),
                        absl::StrCat("cannot resolve ", name, ": ",
                                     addresses.status().message()));
  }
  absl::Status status;
  auto left = static_cast<int64_t>(addresses->size());
  for (const std::string& address : *addresses) {
    const absl::Time now = absl::Now();
    auto connection =
        ConnectTo(address, remote, name, now + (deadline - now) / left--);
    absl::Status tried = connection.status();
    if (tried.ok()) {
      (*connection)->SetDeadline(deadline);
      tried = talk(*std::move(connection));
    }
    if (tried.ok()) return tried;
    const bool untrusted = CodeOf(tried) == ErrorCode::kPeerUntrusted;
    if (status.ok() || !untrusted) status = std::move(tried);
  }
  return status;
}

// At its cluster_addr a jacod talks to servers with certificates.
absl::Status ForServersError(absl::string_view name) {
  return MakeError(
      ErrorCode::kPeerUntrusted,
      absl::StrCat(
          name, " is the port for servers (cluster_addr), not the API port"));
}

// TLS on top of a connection.
class TlsChannel final : public Channel {
 public:
  TlsChannel(Connection& connection, absl::string_view name)
      : connection_(connection), name_(name) {}

  absl::Status Open(const HttpRemote& remote, bool http2 = false) {
    if (remote.tls_context != nullptr) {
      ssl_.reset(SSL_new(remote.tls_context));
      return Handshake();
    }
    if (remote.bootstrap_psk != nullptr) {
      return OpenWithPsk(*remote.bootstrap_psk);
    }
    const auto authorities = remote.host_authorities
                                 ? std::vector<CertificatePtr>()
                                 : ParseCertificates(remote.authorities);
    if (!authorities.ok()) return authorities.status();
    Prepare();
    if (http2) {
      static constexpr unsigned char kProtocols[] = {2, 'h', '2'};
      SSL_CTX_set_alpn_protos(context_.get(), kProtocols, sizeof(kProtocols));
    }
    if (http2 || !remote.any_host) {
      // Many releases of etcd 3.4 and 3.5 do not have TLS 1.3, and neither do
      // some proxies in front of Vault. jaco's own servers insist on it.
      SSL_CTX_set_min_proto_version(context_.get(), TLS1_2_VERSION);
    }
    if (remote.host_authorities) {
      SSL_CTX_set_default_verify_paths(context_.get());
    }
    if (const absl::Status shown = Show(remote); !shown.ok()) return shown;
    for (const auto& authority : *authorities) {
      X509_STORE_add_cert(SSL_CTX_get_cert_store(context_.get()),
                          authority.get());
    }
    SSL_CTX_set_cert_verify_callback(context_.get(), Verify, &verdict_);
    ssl_.reset(SSL_new(context_.get()));
    SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER, nullptr);
    X509_VERIFY_PARAM* const rules = SSL_get0_param(ssl_.get());
    // Each of them is trusted, be it that another one has signed it.
    X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);
    if (!remote.any_host &&
        X509_VERIFY_PARAM_set1_ip_asc(rules, remote.host.c_str()) != 1) {
      SSL_set1_host(ssl_.get(), remote.host.c_str());
      SSL_set_tlsext_host_name(ssl_.get(), remote.host.c_str());
    }
    return Handshake();
  }

  SSL* ssl() const { return ssl_.get(); }

  // Whoever it is: only to look at what it shows.
  absl::Status OpenUnverified() {
    Prepare();
    ssl_.reset(SSL_new(context_.get()));
    SSL_set_verify(ssl_.get(), SSL_VERIFY_NONE, nullptr);
    return Handshake();
  }

  // Of what the server showed, the certificate with this fingerprint; empty
  // when there is none.
  std::string Shown(absl::string_view fingerprint) const {
    STACK_OF(X509)* const chain = SSL_get_peer_cert_chain(ssl_.get());
    for (int i = 0; i < sk_X509_num(chain); ++i) {
      X509* const certificate = sk_X509_value(chain, i);
      unsigned char digest[EVP_MAX_MD_SIZE];
      unsigned int size = 0;
      if (X509_digest(certificate, EVP_sha256(), digest, &size) != 1) continue;
      if (absl::BytesToHexString(absl::string_view(
              reinterpret_cast<const char*>(digest), size)) != fingerprint) {
        continue;
      }
      const BioPtr out(BIO_new(BIO_s_mem()));
      PEM_write_bio_X509(out.get(), certificate);
      char* data = nullptr;
      const long length = BIO_get_mem_data(out.get(), &data);  // NOLINT
      return std::string(data, static_cast<size_t>(length));
    }
    return "";
  }

  // ": it is of cluster ...", unless it shows no node's certificate.
  std::string ClusterShown() const {
    STACK_OF(X509)* const chain = SSL_get_peer_cert_chain(ssl_.get());
    if (sk_X509_num(chain) == 0) return "";
    const auto names = NamesOf(sk_X509_value(chain, 0));
    return names.ok()
               ? absl::StrCat(": it belongs to cluster ", names->cluster_id)
               : "";
  }

  // Whether the server shows what jacod shows at cluster_addr: a node's
  // certificate without its authority, which an API always sends along.
  bool IsForServers() const {
    STACK_OF(X509)* const chain = SSL_get_peer_cert_chain(ssl_.get());
    if (sk_X509_num(chain) == 0 || !NamesOf(sk_X509_value(chain, 0)).ok()) {
      return false;
    }
    for (int i = 0; i < sk_X509_num(chain); ++i) {
      if (X509_self_signed(sk_X509_value(chain, i), 0) == 1) return false;
    }
    return true;
  }

  std::string ChannelBinding() {
    constexpr absl::string_view kLabel = "EXPORTER-Channel-Binding";
    std::string binding(32, '\0');
    SSL_export_keying_material(ssl_.get(),
                               reinterpret_cast<unsigned char*>(binding.data()),
                               binding.size(), kLabel.data(), kLabel.size(),
                               nullptr, 0, /*use_context=*/1);
    return binding;
  }

  absl::Status Write(absl::string_view data) override {
    return Drive([&] {
             return SSL_write(ssl_.get(), data.data(),
                              static_cast<int>(data.size()));
           })
        .status();
  }

  absl::StatusOr<size_t> Read(char* out, size_t size) override {
    return Drive(
        [&] { return SSL_read(ssl_.get(), out, static_cast<int>(size)); });
  }

 private:
  // What is wrong is known here only.
  static int Verify(X509_STORE_CTX* context, void* verdict) {
    const int trusted = X509_verify_cert(context);
    if (trusted != 1) {
      *static_cast<std::string*>(verdict) = DescribeVerifyError(context);
    }
    return trusted;
  }

  absl::Status OpenWithPsk(const BootstrapPsk& psk) {
    Prepare();
    psk.OfferOn(context_.get());
    ssl_.reset(SSL_new(context_.get()));
    SSL_set_verify(ssl_.get(), SSL_VERIFY_NONE, nullptr);
    const absl::Status status = Handshake();
    if (!status.ok() && !refused_) return status;
    if (status.ok() && BootstrapPsk::IsUsedBy(ssl_.get())) return status;
    return MakeError(ErrorCode::kPeerUntrusted,
                     absl::StrCat(name_, " does not have our bootstrap_key"));
  }

  // Has the connection say who we are, if the server asks.
  absl::Status Show(const HttpRemote& remote) {
    if (remote.certificates.empty()) return absl::OkStatus();
    const auto chain = ParseCertificates(remote.certificates);
    if (!chain.ok()) return chain.status();
    const BioPtr text(BIO_new_mem_buf(remote.key.data(),
                                      static_cast<int>(remote.key.size())));
    const KeyPtr key(
        PEM_read_bio_PrivateKey(text.get(), nullptr, nullptr, nullptr));
    bool fits =
        key != nullptr && !chain->empty() &&
        SSL_CTX_use_certificate(context_.get(), chain->front().get()) == 1 &&
        SSL_CTX_use_PrivateKey(context_.get(), key.get()) == 1;
    for (size_t i = 1; fits && i < chain->size(); ++i) {
      fits = SSL_CTX_add1_chain_cert(context_.get(), (*chain)[i].get()) == 1;
    }
    if (fits) return absl::OkStatus();
    ERR_clear_error();
    return MakeError(ErrorCode::kValidationFailed,
                     "the client certificate does not match its key");
  }

  void Prepare() {
    context_.reset(SSL_CTX_new(TLS_client_method()));
    SSL_CTX_set_min_proto_version(context_.get(), TLS1_3_VERSION);
  }

  absl::Status Handshake() {
    SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    return Drive([this] { return SSL_connect(ssl_.get()); }).status();
  }

  // Repeats `operation`, carrying bytes both ways, until it has a result; 0 at
  // the end of the stream.
  template <typename Operation>
  absl::StatusOr<size_t> Drive(Operation operation) {
    while (true) {
      ERR_clear_error();
      const int result = operation();
      const int error = SSL_get_error(ssl_.get(), result);
      // Before all else: also an alert is to arrive.
      const absl::Status sent = SendPending();
      if (result > 0) return static_cast<size_t>(result);
      if (error == SSL_ERROR_ZERO_RETURN) return 0;
      if (error != SSL_ERROR_WANT_READ) return Failure();
      if (!sent.ok()) return sent;
      char bytes[16 << 10];
      const auto size = connection_.Read(bytes, sizeof(bytes));
      if (!size.ok()) return size.status();
      if (*size == 0) {
        return absl::UnavailableError(
            absl::StrCat(name_, " closed the connection without a response"));
      }
      BIO_write(SSL_get_rbio(ssl_.get()), bytes, static_cast<int>(*size));
    }
  }

  absl::Status SendPending() {
    char* data = nullptr;
    BIO* const out = SSL_get_wbio(ssl_.get());
    const long size = BIO_get_mem_data(out, &data);  // NOLINT
    const absl::Status status =
        connection_.Write(absl::string_view(data, static_cast<size_t>(size)));
    BIO_reset(out);
    return status;
  }

  absl::Status Failure() {
    const int reason = ERR_GET_REASON(ERR_peek_error());
    // What an alert says is above this.
    refused_ = reason > SSL_AD_REASON_OFFSET;
    const std::string why = TakeOpenSslError();
    if (!verdict_.empty()) {
      return MakeError(ErrorCode::kPeerUntrusted,
                       absl::StrCat("the certificate of ", name_,
                                    " is not trusted: ", verdict_));
    }
    if (reason == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED) {
      return ForServersError(name_);
    }
    return absl::UnavailableError(
        absl::StrCat("no TLS connection to ", name_, ": ", why));
  }

  Connection& connection_;
  absl::string_view name_;
  std::unique_ptr<SSL_CTX, FreeWith<SSL_CTX_free>> context_;
  std::unique_ptr<SSL, FreeWith<SSL_free>> ssl_;
  bool refused_ = false;  // by an alert
  std::string verdict_;   // why its certificate is not trusted
};

}  // namespace

absl::StatusOr<HttpAnswer> CallUnixSocket(
    absl::string_view path, absl::string_view method, absl::string_view target,
    absl::string_view body, absl::Duration timeout, const TakePiece& take,
    absl::string_view token) {
  const absl::Time deadline = absl::Now() + timeout;
  const auto fd = Connect(path, deadline);
  if (!fd.ok()) return fd.status();
  Connection connection(*fd, path, deadline);
  if (take != nullptr) connection.SetTimeout(timeout);
  return Exchange(connection, path,
                  Request(method, target, "localhost",
                          AuthorizationOf({.token = std::string(token)}), body),
                  kAnswerBytesMax, take);
}

struct OpenRemote {
  std::unique_ptr<Connection> connection;
  std::optional<TlsChannel> tls;

  Channel& channel() { return tls ? static_cast<Channel&>(*tls) : *connection; }
};

namespace {

// `name` outlives it.
absl::StatusOr<std::unique_ptr<OpenRemote>> Open(const HttpRemote& remote,
                                                 const std::string& name,
                                                 absl::Time deadline,
                                                 bool http2 = false) {
  auto open = std::make_unique<OpenRemote>();
  const absl::Status opened = AtEachAddress(
      remote, name, deadline, [&](std::unique_ptr<Connection> connection) {
        open->tls.reset();
        open->connection = std::move(connection);
        // Otherwise the request waits for the delayed ACK of the handshake.
        open->connection->DisableNagle();
        if (!remote.tls) return absl::OkStatus();
        return open->tls.emplace(*open->connection, name).Open(remote, http2);
      });
  if (!opened.ok()) return opened;
  return open;
}

// `path` outlives the result.
absl::StatusOr<std::unique_ptr<OpenRemote>> OpenLocal(
    const std::string& path, const Interrupt* interrupt, absl::Time deadline) {
  const auto fd = Connect(path, deadline);
  if (!fd.ok()) return fd.status();
  auto open = std::make_unique<OpenRemote>();
  open->connection =
      std::make_unique<Connection>(*fd, path, deadline, interrupt);
  return open;
}

}  // namespace

absl::StatusOr<HttpAnswer> CallRemote(const HttpRemote& remote,
                                      absl::string_view method,
                                      absl::string_view target,
                                      absl::string_view body,
                                      absl::Duration timeout,
                                      const TakePiece& take) {
  const std::string name = JoinHostPort(remote.host, remote.port);
  const auto open = Open(remote, name, absl::Now() + timeout);
  if (!open.ok()) return open.status();
  if (take != nullptr) (*open)->connection->SetTimeout(timeout);
  return Exchange((*open)->channel(), name,
                  Request(method, target, name, AuthorizationOf(remote), body),
                  kAnswerBytesMax, take);
}

HttpConversation::HttpConversation(HttpRemote remote)
    : remote_(std::move(remote)),
      name_(JoinHostPort(remote_.host, remote_.port)) {}

HttpConversation::HttpConversation(std::string path, const Interrupt* interrupt)
    : remote_{.interrupt = interrupt},
      name_(std::move(path)),
      is_local_(true) {}

HttpConversation::~HttpConversation() = default;

absl::StatusOr<HttpAnswer> HttpConversation::Call(absl::string_view method,
                                                  absl::string_view target,
                                                  absl::string_view body,
                                                  absl::Duration timeout) {
  return Send(Request(method, target, is_local_ ? "localhost" : name_,
                      AuthorizationOf(remote_), body, /*keep=*/true),
              method == "GET", timeout);
}

absl::StatusOr<HttpAnswer> HttpConversation::PostMessage(
    absl::string_view target, absl::string_view message,
    absl::Duration timeout) {
  return Send(Request("POST", target, is_local_ ? "localhost" : name_,
                      AuthorizationOf(remote_), message, /*keep=*/true,
                      "application/x-protobuf"),
              /*repeatable=*/true, timeout);
}

absl::StatusOr<HttpAnswer> HttpConversation::Send(const std::string& request,
                                                  bool repeatable,
                                                  absl::Duration timeout) {
  const absl::Time deadline = absl::Now() + timeout;
  if (open_ != nullptr) {
    open_->connection->SetDeadline(deadline);
    auto answer = Exchange(open_->channel(), name_, request);
    if (answer.ok()) return answer;
    open_.reset();
    if (!repeatable || !absl::IsUnavailable(answer.status())) return answer;
  }
  auto opened = is_local_ ? OpenLocal(name_, remote_.interrupt, deadline)
                          : Open(remote_, name_, deadline);
  if (!opened.ok()) return opened.status();
  open_ = *std::move(opened);
  auto answer = Exchange(open_->channel(), name_, request);
  if (!answer.ok()) open_.reset();
  return answer;
}

absl::StatusOr<UpgradedConnection> RequestUpgrade(const HttpRemote* remote,
                                                  const std::string& path,
                                                  absl::string_view target,
                                                  absl::Duration timeout,
                                                  absl::string_view token) {
  const absl::Time deadline = absl::Now() + timeout;
  const std::string authorization = AuthorizationOf(
      remote ? *remote : HttpRemote{.token = std::string(token)});
  const std::string name =
      remote ? JoinHostPort(remote->host, remote->port) : path;
  auto opened = remote ? Open(*remote, name, deadline)
                       : OpenLocal(name, nullptr, deadline);
  if (!opened.ok()) return opened.status();
  const std::shared_ptr<OpenRemote> open = *std::move(opened);
  std::string key(16, '\0');
  RAND_bytes(reinterpret_cast<uint8_t*>(key.data()),
             static_cast<int>(key.size()));
  UnbufferedChannel channel(open->channel());
  auto answer = Exchange(
      channel, name,
      absl::StrCat(
          "GET ", target, " HTTP/1.1\r\nHost: ", remote ? name : "localhost",
          authorization.empty() ? "" : "\r\nAuthorization: ", authorization,
          "\r\nAccept: application/json\r\nConnection: Upgrade"
          "\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13"
          "\r\nSec-WebSocket-Key: ",
          absl::Base64Escape(key), "\r\n\r\n"));
  if (!answer.ok()) return answer.status();
  return UpgradedConnection{*std::move(answer), open->connection->fd(),
                            open->tls ? open->tls->ssl() : nullptr, open};
}

Http2Socket::Http2Socket(HttpRemote remote)
    : remote_(std::move(remote)),
      name_(JoinHostPort(remote_.host, remote_.port)) {}

Http2Socket::~Http2Socket() = default;

absl::StatusOr<std::string> Http2Socket::Exchange(absl::string_view bytes,
                                                  absl::Duration timeout) {
  const absl::Time deadline = absl::Now() + timeout;
  if (open_ == nullptr) {
    auto opened = Open(remote_, name_, deadline, /*http2=*/true);
    if (!opened.ok()) return opened.status();
    open_ = *std::move(opened);
  }
  open_->connection->SetDeadline(deadline);
  if (!bytes.empty()) {
    if (absl::Status s = open_->channel().Write(bytes); !s.ok()) return s;
  }
  char received[64 << 10];
  const auto size = open_->channel().Read(received, sizeof(received));
  if (!size.ok()) return size.status();
  if (*size > 0) return std::string(received, *size);
  return absl::UnavailableError(
      absl::StrCat(name_, " closed the connection without a response"));
}

absl::Status TalkToAnybody(
    const HttpRemote& remote, absl::Duration timeout,
    absl::FunctionRef<absl::Status(absl::string_view channel_binding, Post)>
        talk) {
  const std::string name = JoinHostPort(remote.host, remote.port);
  return AtEachAddress(
      remote, name, absl::Now() + timeout,
      [&](std::unique_ptr<Connection> connection) {
        TlsChannel channel(*connection, name);
        const absl::Status opened = channel.OpenUnverified();
        if (!opened.ok()) return opened;
        return talk(channel.ChannelBinding(),
                    [&](absl::string_view target, absl::string_view body) {
                      return Exchange(channel, name,
                                      Request("POST", target, name, "", body,
                                              /*keep=*/true),
                                      kUnverifiedBytesMax);
                    });
      });
}

absl::StatusOr<std::string> FindAuthority(const HttpRemote& remote,
                                          absl::string_view fingerprint,
                                          absl::Duration timeout) {
  const std::string name = JoinHostPort(remote.host, remote.port);
  std::string authority;
  const absl::Status found = AtEachAddress(
      remote, name, absl::Now() + timeout,
      [&](std::unique_ptr<Connection> connection) {
        TlsChannel channel(*connection, name);
        const absl::Status opened = channel.OpenUnverified();
        if (!opened.ok()) return opened;
        authority = channel.Shown(fingerprint);
        if (!authority.empty()) return absl::OkStatus();
        if (channel.IsForServers()) return ForServersError(name);
        return MakeError(
            ErrorCode::kPeerUntrusted,
            absl::StrCat(
                name, " does not belong to the cluster that issued the token",
                channel.ClusterShown()));
      });
  if (!found.ok()) return found;
  return authority;
}

}  // namespace jaco::net
