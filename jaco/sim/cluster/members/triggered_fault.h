// Injects faults that wait for a trigger, such as a snapshot transfer or a vote
// request. These faults do the most harm at such moments, which random timing
// would rarely hit.

#ifndef JACO_SIM_CLUSTER_MEMBERS_TRIGGERED_FAULT_H_
#define JACO_SIM_CLUSTER_MEMBERS_TRIGGERED_FAULT_H_

#include <array>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/faults/schedule.h"

namespace jaco::sim {

class TriggeredFault {
 public:
  // `world` must outlive this object. Delayed faults are scheduled under
  // `owner` and injected by calling `strike`.
  TriggeredFault(World& world, EventOwner owner,
                 absl::AnyInvocable<void(const Fault&)> strike);
  ~TriggeredFault();
  TriggeredFault(const TriggeredFault&) = delete;
  TriggeredFault& operator=(const TriggeredFault&) = delete;

  // Makes `fault` wait for a trigger. Lay picks one or more triggers at random,
  // and LayFor uses `occasion`. `fault.draw` seeds the choice of triggers and
  // of the faults injected when one fires. At most one fault waits for each
  // kind of trigger.
  void Lay(const Fault& fault);
  void LayFor(Occasion occasion, const Fault& fault);
  void Abandon() { waiting_ = {}; }

 private:
  void OnOccasion(Occasion occasion, NodeNumber at, NodeNumber peer);
  // Returns the faults to inject for a trigger that has just fired. None of
  // them is earlier than the current time.
  std::vector<Fault> FaultsAt(Occasion occasion, NodeNumber at, NodeNumber peer,
                              const Fault& laid) const;

  World& world_;
  const EventOwner owner_;
  absl::AnyInvocable<void(const Fault&)> strike_;
  std::array<std::optional<Fault>, kOccasions> waiting_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_MEMBERS_TRIGGERED_FAULT_H_
