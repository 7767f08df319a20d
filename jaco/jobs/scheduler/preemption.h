// The choice of allocations that make room for a more important one.

#ifndef JACO_JOBS_SCHEDULER_PREEMPTION_H_
#define JACO_JOBS_SCHEDULER_PREEMPTION_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/types/span.h"
#include "jaco/jobs/scheduler/round.h"

namespace jaco::jobs {

struct Eviction {
  // These are the victims, and those that are leaving anyway, as far as needed.
  std::vector<const Allocation*> leaving;
  uint32_t victims = 0;
  uint32_t top_priority = 0;  // of the victims
};

// The cheapest way to room for `group` on `host`, beside that of its
// `namesakes`; nullopt when there is none. The lowest priorities go first, and
// among those the nearest in size.
std::optional<Eviction> EvictionOn(
    const HostIndex& host, const Job& job, const Group& group,
    absl::Span<const Allocation* const> namesakes, Round& round);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_PREEMPTION_H_
