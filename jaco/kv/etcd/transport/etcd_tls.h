#ifndef JACO_KV_ETCD_TRANSPORT_ETCD_TLS_H_
#define JACO_KV_ETCD_TRANSPORT_ETCD_TLS_H_

#include <boost/asio/ssl/context.hpp>
#include <memory>
#include <string>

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
};

// Returns validation_failed unless `pem` contains certificates.
absl::Status CheckAuthorities(absl::string_view pem);

// Returns the TLS context for etcd clients: TLS 1.2 or newer, with the ALPN
// protocols `h2` and `http/1.1`. Returns validation_failed if the files do not
// match.
absl::StatusOr<std::shared_ptr<boost::asio::ssl::context>> MakeEtcdTls(
    const EtcdTlsFiles& files);

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_TRANSPORT_ETCD_TLS_H_
