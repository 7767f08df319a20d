// TLS for health checks, without any I/O on the connection.

#ifndef JACO_AGENT_CHECKS_TASK_PROBES_TLS_H_
#define JACO_AGENT_CHECKS_TASK_PROBES_TLS_H_

#include <openssl/types.h>

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"

namespace jaco::agent {

class ProbeTls {
 public:
  // Returns the settings that all connections share, or null on failure. They
  // trust the node's CA certificates.
  static std::shared_ptr<SSL_CTX> NewContext();

  // Unless the probe skips verification, the certificate must be for its server
  // name or, without one, for its address.
  ProbeTls(SSL_CTX* context, const Probe& probe);

  // Takes bytes from the server and appends their plaintext to `plain`, which
  // may grow even if the result is an error.
  absl::Status Decrypt(absl::string_view bytes, std::string& plain);
  // Returns the bytes to send. Holds `plain` back until the handshake is done.
  std::string Encrypt(absl::string_view plain);

 private:
  absl::Status LastError() const;

  std::unique_ptr<SSL, void (*)(SSL*)> ssl_;  // Null if the setup failed.
  std::string unsent_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_CHECKS_TASK_PROBES_TLS_H_
