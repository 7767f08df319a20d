// Injects a schedule of faults into a ProcessWorld.

#ifndef JACO_SIM_PROCESS_PROCESS_FAULTS_H_
#define JACO_SIM_PROCESS_PROCESS_FAULTS_H_

#include <utility>
#include <vector>

#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/faults/link_faults.h"
#include "jaco/sim/faults/schedule.h"
#include "jaco/sim/process/process_world.h"

namespace jaco::sim {

class ProcessFaults {
 public:
  // `world` must outlive this object.
  ProcessFaults(ProcessWorld& world, std::vector<Fault> schedule)
      : ProcessFaults(world, std::move(schedule), world.servers()) {}
  // Network faults affect only the links between nodes 1 to `nodes`.
  ProcessFaults(ProcessWorld& world, std::vector<Fault> schedule,
                NodeNumber nodes);
  ~ProcessFaults() { Stop(); }
  ProcessFaults(const ProcessFaults&) = delete;
  ProcessFaults& operator=(const ProcessFaults&) = delete;

  // Returns true if faults of this kind apply to every server. `Plan` enables
  // some more.
  static bool Includes(FaultKind kind);

  // Cancels all pending faults and the events that would undo active faults.
  // Call ProcessWorld::HealAll to undo the active faults.
  void Stop() { world_.queue().CancelAll(owner_); }

 private:
  void Strike(const Fault& fault);
  void StrikeServer(const Fault& fault, NodeNumber number);
  void RequestMembershipChange(const Fault& fault, const FaultTarget& target);
  void Undo(const Fault& fault, const FaultTarget& target);

  ProcessWorld& world_;
  const std::vector<Fault> schedule_;
  const EventOwner owner_;
  const NodeNumber nodes_;
  LinkFaults links_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_PROCESS_FAULTS_H_
