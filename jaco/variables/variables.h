// The interface to variables for the HTTP routes and the simulator's clients.

#ifndef JACO_VARIABLES_VARIABLES_H_
#define JACO_VARIABLES_VARIABLES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"
#include "jaco/server/wait.h"
#include "jaco/variables/identity_keys.h"
#include "jaco/variables/variable_state.h"

namespace jaco::server {

using Items = std::map<std::string, std::string>;

struct VariableRequest {
  enum class Verb { kPut, kRemove, kAcquire, kRenew, kRelease };

  Verb verb = Verb::kPut;
  std::string path;
  std::optional<Items> items =
      std::nullopt;  // nullopt keeps the existing items
  // The modify_index that the variable must have; 0 means that it must not
  // exist.
  std::optional<uint64_t> if_index = std::nullopt;
  std::string lock_id = {};  // the lock that the caller holds
  // A lock expires if it is not renewed within `ttl` plus `delay`, plus a
  // margin of one eighth.
  Duration ttl = {};
  Duration delay = {};
  std::string name_space = "default";
};

struct VariableChange {
  // The verdict is never OLD_KEY.
  fsm::VariableOutcome outcome;
  uint64_t index = 0;
};

// Any member serves these calls. They may fail like proposals and reads, and
// wait up to five seconds for an election to finish. Changes fail with
// config_mismatch while some server does not support variables. Callers must
// check permissions themselves. Must be used on the event loop thread.
class Variables : public Service {
 public:
  static constexpr absl::string_view kName = "variable";
  // The maximum total size of the item names and values of one variable.
  static constexpr size_t kItemsBytesMax = 64 << 10;

  // Returns this server's local state. Call it in the reply callback of
  // `Await`.
  virtual const fsm::VariableState& state() const = 0;
  // Decrypts the items of `variable`. Returns data_loss if decryption fails and
  // not_found if the key no longer exists.
  virtual absl::StatusOr<Items> Open(const fsm::Variable& variable) const = 0;

  // Waits for a change of the variable at `path` or, with `is_prefix`, of any
  // variable whose path begins with it. See fsm::QualifiedPath.
  virtual void Await(std::string path, bool is_prefix, const Wait& wait,
                     Reply<uint64_t> reply) = 0;

  // Applies `request`. variable_state.proto lists the errors. Also fails with
  // validation_failed if the namespace does not exist.
  virtual void Change(const Caller& caller, VariableRequest request,
                      Reply<VariableChange> reply) = 0;

  // Generates a new encryption key. The leader then re-encrypts all variables
  // with it. Also replaces the key that signs workload identities.
  virtual void Rotate(const Caller& caller, Reply<fsm::VariableKey> reply) = 0;

  // Returns the keys of workload identities, or data_loss.
  virtual absl::StatusOr<IdentityKeys> OpenIdentityKeys() const = 0;
  // Sets the `iss` claim of workload identities. An empty issuer omits it.
  virtual void SetIssuer(const Caller& caller, std::string issuer,
                         Reply<VariableChange> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_VARIABLES_VARIABLES_H_
