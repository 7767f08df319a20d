// The clients and checkers that an option adds to a world.

#ifndef JACO_SIM_CLUSTER_WORLD_CLUSTER_WORKLOAD_H_
#define JACO_SIM_CLUSTER_WORLD_CLUSTER_WORKLOAD_H_

#include <cstdint>
#include <optional>

#include "jaco/base/time.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/run_result.h"

namespace jaco::sim {

// The clients start when the workload is constructed. The other functions are
// the phases of a run, in order. Every workload completes a phase before the
// next phase begins. A function that returns false ends the run.
class ClusterWorkload {
 public:
  virtual ~ClusterWorkload() = default;

  // Checks what an event has changed. Called throughout the run.
  virtual void AfterEvent() {}
  // Stops clients from starting operations. Called when the faults end.
  virtual void Finish() {}
  // Completes work that needs every server, before some are taken away.
  virtual bool Complete(Runner& /*runner*/) { return true; }

  // Waits until the servers have repaired what the workload corrupted. This and
  // Recover are called once, when all servers are back.
  virtual bool AwaitRepair(Runner& /*runner*/) { return true; }
  // Makes the checks that need a healthy cluster without space alarms.
  virtual bool Recover(Runner& /*runner*/) { return true; }
  // Waits until the cluster has done the background work that clients asked
  // for. In a run that takes servers away, this and Settle are also called
  // earlier, while `all_servers` is false.
  virtual bool Converge(Runner& /*runner*/, bool /*all_servers*/) {
    return true;
  }
  // Waits until the clients are idle and have seen the latest state.
  virtual bool Settle(Runner& /*runner*/, Instant /*deadline*/) { return true; }

  // Injects faults that no client may see, and waits for their repair.
  virtual bool InjectLateFaults(Runner& /*runner*/) { return true; }
  // Makes the last checks of a world that has no violation so far. May run the
  // world until `last_event`, without calls of AfterEvent.
  virtual void CheckFinal(uint64_t /*last_event*/) {}
  // Continues a run that has passed on servers outside the world, at most until
  // `last_event`. Returns the time at which that ended, or nullopt if the
  // workload has no such phase.
  virtual std::optional<Instant> RunEpilogue(uint64_t /*last_event*/) {
    return std::nullopt;
  }

  // Adds counters, and evidence for a violation. Called after every run.
  virtual void AddResults(RunResult& /*result*/) const {}
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_CLUSTER_WORKLOAD_H_
