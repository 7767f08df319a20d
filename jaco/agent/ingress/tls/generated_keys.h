#ifndef JACO_AGENT_INGRESS_TLS_GENERATED_KEYS_H_
#define JACO_AGENT_INGRESS_TLS_GENERATED_KEYS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/agent/env/task_ingress.h"

namespace jaco::agent {

struct AcmeAccount {
  std::string key;         // PEM. A secret.
  std::string thumbprint;  // As in RFC 7638, in base64url.
};

// Derives an account's P-256 key. Every node gets the same result, so that any
// node can respond to the challenges of another's order.
AcmeAccount DeriveAcmeAccount(absl::string_view seed, absl::string_view email);

// Returns a new self-signed certificate for `name`, which has up to 64 bytes.
TlsKeyPair SelfSignedPair(const std::string& name);

struct SigningRequest {
  std::string request;  // PEM.
  std::string key;      // PEM. A secret.
};

// Returns a new key, and a request for a certificate for `domain`. Unlike lego
// before 4.15, it leaves out a common name that exceeds the 64 bytes of X.509.
SigningRequest NewSigningRequest(const std::string& domain);

}  // namespace jaco::agent

#endif  // JACO_AGENT_INGRESS_TLS_GENERATED_KEYS_H_
