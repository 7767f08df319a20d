// Checks that a fault-free cluster completes operator requests promptly. A
// request that waits for a timeout or a retry misses its deadline.

#ifndef JACO_SIM_CLUSTER_MEMBERS_FAULT_FREE_CHECKS_H_
#define JACO_SIM_CLUSTER_MEMBERS_FAULT_FREE_CHECKS_H_

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/app/server.h"
#include "jaco/base/time.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

class FaultFreeChecks {
 public:
  // Runs the simulation until `done` returns true. If that takes longer than
  // `time`, reports a violation that names `goal` and returns false.
  using RunFor = absl::AnyInvocable<bool(Duration time, absl::string_view goal,
                                         absl::FunctionRef<bool()> done)>;

  // `world` must outlive this object. All of its servers must be running and
  // following the same leader.
  FaultFreeChecks(World& world, RunFor run_for)
      : world_(world), run_for_(std::move(run_for)) {}

  // Transfers leadership. Then removes a voter and adds it back, unless the
  // servers choose their voters automatically. Returns true if every step
  // finished in time.
  bool RequestsComplete();

  // Crashes several leaders in turn and returns true if each is replaced
  // promptly. This holds because election timeouts are randomized, so votes
  // rarely split twice. Call this only if the election timeout is much longer
  // than message and disk latencies.
  bool LeadersAreReplaced();

 private:
  bool CheckLeadershipTransfer();
  bool Leave();
  bool Return(const raft::Configuration& members);
  // Calls `ask` on the leader in a separate event.
  void Ask(absl::AnyInvocable<void(server::Server&)> ask);
  void AskFor(const raft::Configuration& members);
  bool IsInForce(const raft::Configuration& members);
  bool KnowsThatItLeft(NodeNumber number);
  NodeNumber FindFollower();
  Duration RequestTimeout() const;

  World& world_;
  RunFor run_for_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_MEMBERS_FAULT_FREE_CHECKS_H_
