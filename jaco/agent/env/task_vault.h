#ifndef JACO_AGENT_ENV_TASK_VAULT_H_
#define JACO_AGENT_ENV_TASK_VAULT_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"

namespace jaco::agent {

struct VaultRequest {
  std::string method;
  std::string path;        // The percent-encoded target after "/v1/".
  std::string token = {};  // If empty, no token is sent.
  std::string body = {};   // JSON.
};

struct VaultResponse {
  int status = 0;
  std::string body;
};

// The Vault server that a node is configured to use. Jobs cannot choose another
// one. Must be used on the loop thread.
class TaskVault {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<VaultResponse>)>;

  virtual ~TaskVault() = default;

  // Returns the path at which Vault's JWT auth method is mounted.
  virtual std::string AuthPath() const = 0;

  // Sends a request. An error means that there was no HTTP response. `done`
  // runs on the loop after this call returns, unless this object is destroyed
  // first.
  virtual void Call(VaultRequest request, Done done) = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_ENV_TASK_VAULT_H_
