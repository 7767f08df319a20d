// Decides which volumes an allocation would use on a node. The scheduler and
// the state machine share this code.

#ifndef JACO_JOBS_STATE_VOLUMES_H_
#define JACO_JOBS_STATE_VOLUMES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// The limit on a cluster's volumes, and separately on its claims.
inline constexpr size_t kVolumeRowsMax = 100'000;

bool IsVolumeAccessMode(absl::string_view name);

// Returns the volumes that a slot asks for. The group's requests come first and
// in order. Fields that depend on the node are not set.
std::vector<VolumeBinding> WantedVolumes(const Group& group, uint32_t slot);
// Returns true if the group's volumes can allow different nodes for each slot.
bool VolumesDependOnSlot(const Group& group);
// Returns true if the group writes to a volume or a path of the node, or has a
// sticky disk.
bool KeepsData(const Group& group);

// Returns true if a named volume or a node's path that the group wrote in
// `before` passes to another group in `after`, unless a third shares it in
// both.
bool HandsOverVolume(const Job& before, const Job& after,
                     const std::string& group);

// Returns true for a named volume that the placement has to create.
inline bool IsNewVolume(const VolumeBinding& binding) {
  return binding.request().empty() && binding.id().empty();
}
// Returns true if two allocations on one node cannot run with these bindings at
// the same time.
bool WritersConflict(const VolumeBinding& a, const VolumeBinding& b);

// Returns the claim that a sticky request would make, without its node.
VolumeClaim ClaimFor(const Job& job, const Group& group, uint32_t slot,
                     const std::string& volume_name);

// Maps each named volume that unapplied plans will create to the ID of its
// node. The keys are made by `JobKey` from the namespace and the name.
using PlannedVolumes = std::map<std::string, std::string>;

struct VolumeFit {
  // Why the node is ruled out, or an empty string. Other writers are not
  // considered here; see `FreeCapacity`.
  std::string unmet = {};
  std::vector<VolumeBinding> bindings = {};
};
VolumeFit BindVolumes(const JobTables& tables, const Job& job,
                      const Group& group, uint32_t slot, const Host& host,
                      const PlannedVolumes& planned = {});

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_VOLUMES_H_
