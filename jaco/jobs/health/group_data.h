// Collects what the replicas of one group say about its data.

#ifndef JACO_JOBS_HEALTH_GROUP_DATA_H_
#define JACO_JOBS_HEALTH_GROUP_DATA_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Each field is empty, or describes the first such case and what to do.
struct GroupData {
  std::string missing;    // A replica's volume has no directory.
  std::string rival;      // Other data has the name of a replica's volume.
  std::string node_wait;  // A replica stays on a node that is down.
  std::string blocked;    // Volumes keep a slot from being placed.
};

// Fills in `blocked` only if `is_unplaced`.
GroupData AssessGroupData(const JobTables& tables, const Job& job,
                          const Group& group,
                          const std::vector<const Allocation*>& replicas,
                          bool is_unplaced, int64_t now_ms);

// Returns true if the job's health can change with the rows of volumes.
bool HealthDependsOnVolumes(const Job& job);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_HEALTH_GROUP_DATA_H_
