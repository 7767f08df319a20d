// Chooses which allocations to preempt for one with a higher priority.

#ifndef JACO_JOBS_SCHEDULER_PREEMPTION_H_
#define JACO_JOBS_SCHEDULER_PREEMPTION_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/types/span.h"
#include "jaco/jobs/scheduler/round.h"

namespace jaco::jobs {

struct Eviction {
  // The allocations whose resources are needed: the victims, and allocations
  // that are already stopping.
  std::vector<const Allocation*> leaving;
  uint32_t victims = 0;
  uint32_t top_priority = 0;  // The highest priority among the victims.
};

// Returns the cheapest eviction that lets `group` fit on `host`, or nullopt if
// there is none. The resources of `predecessors` count as free. Victims are
// chosen by lowest priority, and then by how close they are to the group in
// size.
std::optional<Eviction> EvictionOn(
    const HostIndex& host, const Job& job, const Group& group,
    absl::Span<const Allocation* const> predecessors, Round& round);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_PREEMPTION_H_
