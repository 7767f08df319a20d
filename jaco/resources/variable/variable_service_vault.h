// Seals the items of variables with the keys of the replicated state, which the
// cluster's keyring seals in turn.

#ifndef JACO_RESOURCES_VARIABLE_VARIABLE_SERVICE_VAULT_H_
#define JACO_RESOURCES_VARIABLE_VARIABLE_SERVICE_VAULT_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/resources/variable/variables.h"
#include "jaco/server/lifecycle/node.h"
#include "jaco/server/security/keyring.h"

namespace jaco::server {

// Every call fails with data_loss on a server that has lost its keyring. Loop
// thread.
class Vault {
 public:
  // `node` outlives this.
  explicit Vault(Node* node) : node_(node) {}

  absl::StatusOr<fsm::VariableKey> NewKey() const;
  // Sealed items open at their own path only.
  absl::StatusOr<std::string> Seal(const fsm::VariableKey& key,
                                   const std::string& path,
                                   const Items& items) const;
  // See Variables::Open.
  absl::StatusOr<Items> Open(const fsm::Variable& variable) const;

 private:
  absl::StatusOr<Keyring> ClusterKeyring() const;
  absl::StatusOr<Keyring> OpenKey(const fsm::VariableKey& key) const;

  Node* const node_;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_VARIABLE_VARIABLE_SERVICE_VAULT_H_
