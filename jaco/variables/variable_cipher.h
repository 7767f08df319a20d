// Encrypts the items of variables with keys from the replicated state. Those
// keys are in turn encrypted with the cluster's keyring.

#ifndef JACO_VARIABLES_VARIABLE_CIPHER_H_
#define JACO_VARIABLES_VARIABLE_CIPHER_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/server/crypto/keyring.h"
#include "jaco/server/node_handle.h"
#include "jaco/variables/variables.h"

namespace jaco::server {

// Every call fails with data_loss if this server has lost its keyring. Must be
// used on the event loop thread.
class VariableCipher {
 public:
  // `node` must outlive this object.
  explicit VariableCipher(NodeHandle* node) : node_(node) {}

  absl::StatusOr<fsm::VariableKey> NewKey() const;
  // Encrypts `items`. The result can be decrypted only for the same `path`.
  absl::StatusOr<std::string> Seal(const fsm::VariableKey& key,
                                   const std::string& path,
                                   const Items& items) const;
  // See Variables::Open.
  absl::StatusOr<Items> Open(const fsm::Variable& variable) const;
  absl::StatusOr<IdentityKeys> OpenIdentityKeys() const;

 private:
  absl::StatusOr<Keyring> ClusterKeyring() const;
  absl::StatusOr<Keyring> OpenKey(const fsm::VariableKey& key) const;

  NodeHandle* const node_;
};

}  // namespace jaco::server

#endif  // JACO_VARIABLES_VARIABLE_CIPHER_H_
