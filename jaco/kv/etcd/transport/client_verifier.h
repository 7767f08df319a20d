// Checks of client certificates beyond their chain of trust.

#ifndef JACO_KV_ETCD_TRANSPORT_CLIENT_VERIFIER_H_
#define JACO_KV_ETCD_TRANSPORT_CLIENT_VERIFIER_H_

#include <openssl/ssl.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace jaco::net {

// Returns validation_failed unless `bytes` is one certificate revocation list
// (CRL) in DER format, or one or more in PEM format.
absl::Status CheckRevocationLists(absl::string_view bytes);

// Makes `context` reject a client that presents a certificate whose serial
// number is in `revocation_lists`, or whose own certificate is valid for none
// of `hostnames`. An empty argument imposes no restriction.
//
// As in etcd, the lists are trusted as configuration. Their signatures and
// expiry times are not checked, so an outdated list locks no valid client out.
absl::Status RestrictClients(SSL_CTX* context,
                             absl::string_view revocation_lists,
                             std::vector<std::string> hostnames);

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_TRANSPORT_CLIENT_VERIFIER_H_
