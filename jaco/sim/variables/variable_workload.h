// Clients of variables and of their locks, and an operator who rotates the key.

#ifndef JACO_SIM_VARIABLES_VARIABLE_WORKLOAD_H_
#define JACO_SIM_VARIABLES_VARIABLE_WORKLOAD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/types/span.h"
#include "jaco/base/prng.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/resources/variable/variables.h"
#include "jaco/sim/operations.h"
#include "jaco/sim/variables/variable_history.h"
#include "jaco/sim/world.h"

namespace jaco::sim {

// No client waits for an answer, or tries again.
class VariableWorkload {
 public:
  // `world` outlives it.
  VariableWorkload(World& world, const std::vector<Operation>& operations);
  ~VariableWorkload() { Finish(); }
  VariableWorkload(const VariableWorkload&) = delete;
  VariableWorkload& operator=(const VariableWorkload&) = delete;

  // Looks at what was committed, and then at the answers; after each event.
  void AfterEvent();
  // Clients begin nothing new.
  void Finish() {
    finished_ = true;
    world_.queue().CancelAll(owner_);
  }
  // Whether all locks have lapsed, and all rotations are through.
  bool IsAtRest() const;

  // The changes that clients were told of.
  uint64_t changes() const { return changes_; }

 private:
  using Call = absl::AnyInvocable<void(server::Server&)>;
  using Changed = absl::AnyInvocable<void(const server::VariableChange&)>;

  void OnChanges(uint64_t index, absl::Span<const fsm::RowChange> changes);
  void Do(const Operation& operation);
  // Has a drawn server make the call after `delay`, if it is up then.
  void At(Prng& prng, Duration delay, Call call);
  // `done` hears of a change that was carried out.
  void Change(server::Server& server, server::VariableWish wish, Changed done);
  void Put(server::Server& server, const std::string& path,
           std::optional<uint64_t> if_index);
  void Get(server::Server& server, const std::string& path, bool then_put);
  void Watch(server::Server& server, const std::string& path);
  void Hold(server::Server& server, server::VariableWish wish, Prng prng);
  void LookAtEvents(server::Server& server);

  World& world_;
  const EventOwner owner_;
  fsm::ClusterState state_;  // of the committed log
  VariableHistory history_;
  std::vector<absl::AnyInvocable<void()>> answers_;  // of this event
  uint64_t values_ = 0;
  uint64_t changes_ = 0;
  bool finished_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_VARIABLES_VARIABLE_WORKLOAD_H_
