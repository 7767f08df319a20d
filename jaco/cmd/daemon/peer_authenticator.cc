#include "jaco/cmd/daemon/peer_authenticator.h"

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/system/error_code.hpp>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/cluster/formation/admission.h"
#include "jaco/cmd/daemon/peer_tls.h"
#include "jaco/server/api.h"

namespace jaco::cmd {
namespace {

// The key of servers that do not authenticate each other. Release 0.2.0 uses it
// for clusters on loopback.
constexpr char kPublicBootstrapKey[] = "servers-on-loopback";

server::Caller CertifiedPeer() {
  return {.identity = std::string(server::kPeerCertificateIdentity),
          .bootstrap_peer = true};
}

// Accepts a client if one of the DNS names in its certificate belongs to its
// address. As in etcd, a wildcard is compared with a reverse lookup.
class PeerNameCheck : public std::enable_shared_from_this<PeerNameCheck> {
 public:
  PeerNameCheck(const net::TcpSocket::executor_type& executor,
                std::string address, std::vector<std::string> names,
                server::Reply<server::Caller> reply)
      : resolver_(executor),
        address_(std::move(address)),
        names_(std::move(names)),
        reply_(std::move(reply)) {}

  void TryNext() {
    if (names_.empty()) {
      return reply_(MakeError(
          ErrorCode::kPermissionDenied,
          absl::StrCat("the peer certificate is not valid for ", address_)));
    }
    auto done = [self = shared_from_this()](
                    boost::system::error_code,
                    const Resolver::results_type& found) {
      self->OnResolved(found);
    };
    if (!is_wildcard())
      return resolver_.async_resolve(names_.back(), "0", done);
    boost::system::error_code ignored;
    resolver_.async_resolve(
        Resolver::endpoint_type(
            boost::asio::ip::make_address(address_, ignored), 0),
        done);
  }

 private:
  using Resolver = boost::asio::ip::tcp::resolver;

  bool is_wildcard() const { return names_.back().starts_with("*."); }

  void OnResolved(const Resolver::results_type& found) {
    const bool matches =
        std::any_of(found.begin(), found.end(), [this](const auto& entry) {
          return is_wildcard()
                     ? absl::EndsWithIgnoreCase(entry.host_name(),
                                                names_.back().substr(1))
                     : entry.endpoint().address().to_string() == address_;
        });
    if (matches) return reply_(CertifiedPeer());
    names_.pop_back();
    TryNext();
  }

  Resolver resolver_;
  const std::string address_;
  std::vector<std::string> names_;  // The names that are left to try.
  server::Reply<server::Caller> reply_;
};

}  // namespace

// With a secret key, nothing weaker than a verified certificate is accepted.
PeerAuthenticator::PeerAuthenticator(EtcdPeerConfig config,
                                     absl::string_view bootstrap_key,
                                     const env::Clock* clock, Logger* logger)
    : config_(std::move(config)),
      uses_certificates_(!config_.cert_file.empty() &&
                         (config_.verifies_clients() || bootstrap_key.empty())),
      clock_(clock),
      rejections_(logger, LogLevel::kWarning, "net") {
  if (!bootstrap_key.empty()) {
    psk_.emplace(bootstrap_key);
  } else if (config_.allow_unauthenticated && !config_.verifies_clients()) {
    if (!uses_certificates_) psk_.emplace(kPublicBootstrapKey);
    logger->Write(
        LogLevel::kWarning, "jacod",
        "joining members are not authenticated: any process that reaches the "
        "peer port can take the place of a member that has not started yet. "
        "Use peer certificates with a trusted CA, or set JACO_BOOTSTRAP_KEY");
  }
}

net::HttpsBootstrapPeer::CallWithCertificate PeerAuthenticator::ForOutgoing()
    const {
  if (!uses_certificates_) return nullptr;
  return [config = config_](std::vector<std::string> hosts,
                            net::HttpsBootstrapPeer::CallWithContext call)
             -> absl::StatusOr<net::HttpAnswer> {
    std::string rejection;
    const auto tls = PeerTls::Create(
        config, PeerTls::Side::kClient, std::move(hosts),
        [&rejection](absl::string_view why) { rejection = std::string(why); });
    if (!tls.ok()) return tls.status();
    auto answer = call((*tls)->context().native_handle());
    if (rejection.empty()) return answer;
    return MakeError(ErrorCode::kPeerUntrusted, rejection);
  };
}

std::optional<net::HttpServer::Security> PeerAuthenticator::ForIncoming(
    net::TcpSocket& socket) {
  boost::system::error_code error;
  const auto remote = socket.remote_endpoint(error);
  if (error) return std::nullopt;
  // An IPv6 socket reports its IPv4 clients with this prefix.
  const std::string address(
      absl::StripPrefix(remote.address().to_string(), "::ffff:"));
  if (!uses_certificates_) {
    LogRejection(address, "this server does not use peer certificates");
    return std::nullopt;
  }
  const auto made = PeerTls::Create(
      config_, PeerTls::Side::kServer, {address},
      [this, address](absl::string_view why) { LogRejection(address, why); });
  if (!made.ok()) {
    LogRejection(address, made.status().message());
    return std::nullopt;
  }
  const std::shared_ptr<PeerTls>& tls = *made;
  // Requests arrive only after the handshake has verified the certificate.
  auto authenticate = [tls, address, executor = socket.get_executor()](
                          absl::string_view, bool,
                          server::Reply<server::Caller> reply) {
    if (tls->unverified_names().empty()) return reply(CertifiedPeer());
    std::make_shared<PeerNameCheck>(executor, address, tls->unverified_names(),
                                    std::move(reply))
        ->TryNext();
  };
  return net::HttpServer::Security{{tls, &tls->context()},
                                   std::move(authenticate)};
}

void PeerAuthenticator::LogRejection(const std::string& address,
                                     absl::string_view why) {
  rejections_.Write(
      clock_->Now(), why.substr(0, why.find(':')),
      absl::StrCat("rejected the peer connection from ", address, ": ", why));
}

}  // namespace jaco::cmd
