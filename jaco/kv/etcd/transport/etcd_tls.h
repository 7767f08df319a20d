#ifndef JACO_KV_ETCD_TRANSPORT_ETCD_TLS_H_
#define JACO_KV_ETCD_TRANSPORT_ETCD_TLS_H_

#include <boost/asio/ssl/context.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::net {

// The contents of the TLS files, in PEM format.
struct EtcdTlsFiles {
  std::string key;           // the private key; must be kept secret
  std::string certificates;  // the server certificate, then intermediates
  // The CAs for client certificates. If not empty, every client must present a
  // certificate from one of them.
  std::string client_authorities;
  // See RestrictClients. Requires `client_authorities`.
  std::string revocation_lists = {};
};

struct EtcdTlsPolicy {
  // At least one version must be allowed.
  bool allows_tls12 = true;
  bool allows_tls13 = true;
  // The IANA names of the cipher suites for TLS 1.2. If empty, OpenSSL's
  // defaults apply. As in etcd, TLS 1.3 suites may be listed but are always
  // enabled.
  std::vector<std::string> cipher_suites;
  // See RestrictClients. Requires client authorities.
  std::vector<std::string> client_hostnames;
};

// Returns validation_failed if a cipher suite is unknown, or if the policy
// leaves no way to connect.
absl::Status CheckTlsPolicy(const EtcdTlsPolicy& policy);

// Returns validation_failed unless `pem` contains certificates.
absl::Status CheckAuthorities(absl::string_view pem);

// Returns the TLS context for etcd clients: TLS 1.2 or newer, with the ALPN
// protocols `h2` and `http/1.1`. Returns validation_failed if the files do not
// match.
absl::StatusOr<std::shared_ptr<boost::asio::ssl::context>> MakeEtcdTls(
    const EtcdTlsFiles& files, const EtcdTlsPolicy& policy = {});

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_TRANSPORT_ETCD_TLS_H_
