// Builds requests for Vault's HTTP API and parses its responses.

#ifndef JACO_AGENT_RUNNER_SECRETS_VAULT_PROTOCOL_H_
#define JACO_AGENT_RUNNER_SECRETS_VAULT_PROTOCOL_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/task_vault.h"
#include "jaco/agent/runner/secrets/vault_state.pb.h"
#include "jaco/jobs/template/template.h"

namespace jaco::agent {

// Percent-encodes everything in a path but its slashes.
std::string EncodeVaultPath(absl::string_view path);

VaultRequest LoginRequest(absl::string_view auth_path, absl::string_view role,
                          absl::string_view jwt);
VaultRequest RenewalRequest(const VaultGrant& grant);

// Asks which secrets engine serves a secret.
VaultRequest MountRequest(const jobs::InputName& secret);
// Reads, writes or lists a secret. `mount` is the response to MountRequest. If
// it describes version 2 of the KV engine, the path may omit "data/".
VaultRequest SecretRequest(const jobs::InputName& secret,
                           absl::string_view mount);

// Returns what a response grants. Fails with kNotFound, with kPermissionDenied
// if Vault has rejected the request, or with kUnavailable if Vault itself has
// failed. The message has none of the argument values in `secret_name`.
absl::StatusOr<VaultGrant> GrantOf(
    const absl::StatusOr<VaultResponse>& response,
    absl::string_view secret_name, int64_t now_unix_seconds);

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SECRETS_VAULT_PROTOCOL_H_
