// Whether an allocation may go to a host. The scheduler and the state machine
// ask the same code, so that they cannot disagree for ever.

#ifndef JACO_JOBS_STATE_ROOM_H_
#define JACO_JOBS_STATE_ROOM_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

bool IsInDatacenters(const Job& job, const Host& host);

inline constexpr char kMissingDrivers[] = "missing drivers";
inline constexpr char kIsolationMissing[] =
    "missing drivers: ISOLATION_UNAVAILABLE";
inline constexpr char kAgentTooOld[] = "a newer agent: upgrade this one";

// The text of the first constraint of the job, the group or its tasks that the
// host does not meet, or else one of the three above; empty when it meets all.
std::string FirstUnmet(const Job& job, const Group& group, const Host& host);

// Whether an allocation that is on the host may stay there with this job. A
// host turns its drivers off to get no new tasks, and keeps those it has.
bool MayKeep(const Job& job, const Group& group, const Host& host);

// Whether `job` may take the room of `victim`, which is live.
bool MayPreempt(const JobTables& tables, const Job& job,
                const Allocation& victim);
// Whether jobs of this type take room from others at all.
bool Preempts(const SchedulerConfig& config, JobType type);

// The allocations that keep a host's drain from its end. Those of system jobs
// go last, unless the drain ignores them.
enum class DrainRest { kOthers, kSystemJobs, kNothing };
DrainRest RestOfDrain(const JobTables& tables, const HostIndex& host);

// Resources of a host that plans have taken, and the state has not yet.
struct Promised {
  Usage usage;
  std::set<uint32_t> ports;
};

// A host as one name sees it. An allocation keeps its resources until it has
// finished. Its successor may count on them all the same, because that is held
// back until then.
class Room {
 public:
  // `namesakes` are the earlier allocations of the name, on any host, and any
  // others that it awaits. `host`
  // has its row. It and `promised`, which may be null, outlive this.
  Room(const HostIndex& host, const Promised* promised,
       absl::Span<const Allocation* const> namesakes);

  // The first of "cpu", "memory", "disk" and "allocations" that is too scarce;
  // empty when there is room.
  absl::string_view Lacks(const Resources& wanted) const;
  bool IsFree(uint32_t port) const;

 private:
  const HostIndex& host_;
  const Promised* const promised_;
  Usage used_;
  std::vector<uint32_t> inherited_ports_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_ROOM_H_
