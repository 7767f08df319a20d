// Decides whether an allocation fits on a node. The scheduler and the state
// machine share this code, so that the state machine cannot keep rejecting the
// scheduler's plans.

#ifndef JACO_JOBS_STATE_FREE_CAPACITY_H_
#define JACO_JOBS_STATE_FREE_CAPACITY_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/jobs/model/devices.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

bool IsInDatacenters(const Job& job, const Host& host);

inline constexpr char kMissingDrivers[] = "missing drivers";
inline constexpr char kIsolationMissing[] =
    "missing drivers: ISOLATION_UNAVAILABLE";
inline constexpr char kAgentTooOld[] = "a newer agent: upgrade this one";

// Returns the text of the first job, group or task constraint that the node
// does not meet, one of the three reasons above, or what else the node lacks.
// Returns an empty string if the node qualifies. Volumes and devices are not
// considered, and neither are regular expressions if `matches_patterns` is
// false.
std::string FirstUnmet(const Job& job, const Group& group, const Host& host,
                       bool matches_patterns = true);

// Returns the name of the host network that a job's port has on the node, or an
// empty string for the node's own address.
std::string HostNetworkOn(const Port& port, const Host& host);

// Returns true if an allocation already on the node may stay there under this
// job. Missing drivers are ignored, because a node disables its drivers to
// refuse new tasks while keeping its current ones. So is anything else that
// only a starting task needs.
bool MayKeep(const Job& job, const Group& group, const Host& host);

// Returns true if `job` may preempt the live allocation `victim`.
bool MayPreempt(const JobTables& tables, const Job& job,
                const Allocation& victim);
// Returns true if preemption is enabled for this job type.
bool Preempts(const SchedulerConfig& config, JobType type);

// The kind of allocations that a drain is still waiting for. System jobs are
// stopped last, unless the drain ignores them.
enum class DrainRemainder { kOthers, kSystemJobs, kNothing };
DrainRemainder RemainderOfDrain(const JobTables& tables, const HostIndex& host);

// Resources of a node that are reserved by plans that have not been applied
// yet.
struct Reservation {
  Usage usage;
  std::set<uint32_t> ports;
  std::vector<VolumeBinding> volumes;
  std::vector<DeviceGroup> devices;
};

// The free capacity of a node for one new allocation. An allocation keeps its
// resources until it finishes. Its successor may still count on those
// resources, because the successor is held until then.
class FreeCapacity {
 public:
  // `predecessors` are the earlier allocations with the same name, on any node,
  // and any others that the new allocation waits for. `host.host` must not be
  // null, but `promised` may be. Both must outlive this object.
  FreeCapacity(const HostIndex& host, const Reservation* promised,
               absl::Span<const Allocation* const> predecessors);

  // Returns the first of "cores", "cpu", "memory", "disk" and "allocations"
  // that is insufficient, or an empty string if `wanted` fits.
  absl::string_view Lacks(const Resources& wanted) const;
  bool IsFree(uint32_t port) const;
  // Returns the first of `wanted` that another writer rules out, or null.
  const VolumeBinding* Contested(absl::Span<const VolumeBinding> wanted) const;
  // Returns `count` cores that no allocation has reserved. `Lacks` must have
  // accepted that many.
  std::vector<uint32_t> FreeCores(uint32_t count) const;
  // Returns the device instances that an allocation of `group` cannot have.
  InstanceSet TakenDevices(const Group& group) const;

 private:
  const HostIndex& host_;
  const Reservation* const promised_;
  Usage used_;
  std::vector<uint32_t> inherited_ports_;
  std::vector<const Allocation*> leaving_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_FREE_CAPACITY_H_
