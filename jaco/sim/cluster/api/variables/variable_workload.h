// Simulated clients of variables and their locks, and an operator who rotates
// the encryption key.

#ifndef JACO_SIM_CLUSTER_API_VARIABLES_VARIABLE_WORKLOAD_H_
#define JACO_SIM_CLUSTER_API_VARIABLES_VARIABLE_WORKLOAD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/types/span.h"
#include "jaco/app/state_resources.h"
#include "jaco/base/prng.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/sim/cluster/api/variables/variable_history.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"
#include "jaco/variables/variables.h"

namespace jaco::sim {

// Clients neither wait for responses nor retry.
class VariableWorkload final : public ClusterWorkload {
 public:
  // `world` must outlive this object.
  VariableWorkload(World& world, const std::vector<Operation>& operations);
  ~VariableWorkload() override { Finish(); }
  VariableWorkload(const VariableWorkload&) = delete;
  VariableWorkload& operator=(const VariableWorkload&) = delete;

  // Checks new commits and then new responses. Must be called after each event.
  void AfterEvent() override;
  // Stops clients from starting new operations.
  void Finish() override {
    finished_ = true;
    world_.queue().CancelAll(owner_);
  }
  bool Settle(Runner& runner, Instant deadline) override;
  void AddResults(RunResult& result) const override {
    result.variable_changes = changes_;
  }

 private:
  using Call = absl::AnyInvocable<void(server::Server&)>;
  using Changed = absl::AnyInvocable<void(const server::VariableChange&)>;

  // Returns true if all locks have expired and all key rotations have finished.
  bool IsAtRest() const;
  void OnChanges(uint64_t index, absl::Span<const fsm::RowChange> changes);
  void Do(const Operation& operation);
  // Runs `call` on a random server after `delay`, if that server is up then.
  void At(Prng& prng, Duration delay, Call call);
  // Requests a change, and calls `done` only if the change was applied.
  void Change(server::Server& server, server::VariableRequest request,
              Changed done);
  void Put(server::Server& server, const std::string& path,
           std::optional<uint64_t> if_index);
  void Get(server::Server& server, const std::string& path, bool then_put);
  void Watch(server::Server& server, const std::string& path);
  void Hold(server::Server& server, server::VariableRequest request, Prng prng);
  void LookAtEvents(server::Server& server);

  World& world_;
  const EventOwner owner_;
  fsm::ClusterState state_ =
      fsm::NewClusterState();  // Reflects all committed entries.
  VariableHistory history_;
  // Responses received during the current event.
  std::vector<absl::AnyInvocable<void()>> answers_;
  uint64_t values_ = 0;
  uint64_t changes_ = 0;  // Acknowledged to clients.
  bool finished_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_API_VARIABLES_VARIABLE_WORKLOAD_H_
