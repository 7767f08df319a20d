// Reaches Vault over HTTP or HTTPS.

#ifndef JACO_AGENT_TRANSPORT_HTTP_VAULT_H_
#define JACO_AGENT_TRANSPORT_HTTP_VAULT_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/agent/env/task_vault.h"
#include "jaco/env/event_loop.h"

namespace jaco::agent {

struct VaultOptions {
  std::string address;  // For example, "https://vault.example.com:8200".
  // The CA certificates in PEM format. If empty, the host's are used.
  std::string authorities = {};
  std::string auth_path = "jwt-nomad";
};

// Returns a client without connecting, or validation_failed if the address is
// malformed. `loop` must outlive the client.
absl::StatusOr<std::unique_ptr<TaskVault>> NewHttpVault(
    const VaultOptions& options, env::EventLoop* loop);

}  // namespace jaco::agent

#endif  // JACO_AGENT_TRANSPORT_HTTP_VAULT_H_
