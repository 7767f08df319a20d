// Variables, as routes and the simulator's clients see them.

#ifndef JACO_RESOURCES_VARIABLE_VARIABLES_H_
#define JACO_RESOURCES_VARIABLE_VARIABLES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/resources/variable/variable_state.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"
#include "jaco/server/wait.h"

namespace jaco::server {

using Items = std::map<std::string, std::string>;

struct VariableWish {
  enum class Verb { kPut, kRemove, kAcquire, kRenew, kRelease };

  Verb verb = Verb::kPut;
  std::string path;
  std::optional<Items> items =
      std::nullopt;  // without them those stay that there are
  // The modify_index that the variable has to have; 0: there is none.
  std::optional<uint64_t> if_index = std::nullopt;
  std::string lock_id = {};  // that the caller holds
  // A lock lapses when it was not renewed for both together, and an eighth.
  Duration ttl = {};
  Duration delay = {};
};

struct VariableChange {
  // The verdict is never OLD_KEY.
  fsm::VariableOutcome outcome;
  uint64_t index = 0;
};

// Any member answers. All calls may fail as proposals and reads do, and wait
// for the end of an election for five seconds at most. Changes fail with
// config_mismatch while a server of the cluster does not know variables. Rights
// are for callers to judge. Loop thread.
class Variables : public Service {
 public:
  static constexpr absl::string_view kName = "variable";
  static constexpr size_t kItemsBytesMax = 64 << 10;  // of names and values

  // The state of this server. It is read within a reply of Await.
  virtual const fsm::VariableState& state() const = 0;
  // data_loss for items that do not open; not_found when their key is gone.
  virtual absl::StatusOr<Items> Open(const fsm::Variable& variable) const = 0;

  // Waits for the variable at `path`, or for all whose paths begin with it.
  virtual void Await(std::string path, bool is_prefix, const Wait& wait,
                     Reply<uint64_t> reply) = 0;

  // variable_state.proto has the errors.
  virtual void Change(const Caller& caller, VariableWish wish,
                      Reply<VariableChange> reply) = 0;

  // A new key seals from now on, and the leader seals all variables with it.
  virtual void Rotate(const Caller& caller, Reply<fsm::VariableKey> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_VARIABLE_VARIABLES_H_
