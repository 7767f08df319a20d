#ifndef JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_GOALS_H_
#define JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_GOALS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/sim/cluster/jobs/volumes/volume_node.h"
#include "jaco/sim/cluster/jobs/volumes/volume_operator.h"

namespace jaco::sim {

// Each function describes a goal that is not met, or returns an empty string.

// Exactly the nodes that exist are ready, and each directory has a row.
std::string UnmetNodeGoal(const VolumeSite& site);
// The operations that began before the log index `healed` have ended.
std::string UnfinishedVolumeOperation(const jobs::JobTables& tables,
                                      uint64_t healed);
// Each service has one process, which its allocation shows.
std::string UnmetServiceGoal(const VolumeSite& site,
                             const std::vector<VolumeService>& services);
// Standbys and scheduled backups have a write after `last_write`.
std::string StaleVolumeCopy(const VolumeSite& site, uint32_t last_write);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_GOALS_H_
