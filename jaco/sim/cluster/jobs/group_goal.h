// Checks the allocations that a task group must have after the faults stop.

#ifndef JACO_SIM_CLUSTER_JOBS_GROUP_GOAL_H_
#define JACO_SIM_CLUSTER_JOBS_GROUP_GOAL_H_

#include <string>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

struct GroupGoalResult {
  std::string unmet = {};  // Empty if the group has reached its goal.
  bool lacks_capacity =
      false;  // The group is blocked by a real lack of capacity.
  // True if the group should run on every eligible host, but no host is
  // eligible. Its evaluation is then allowed to be blocked.
  bool may_block = false;
};

// Returns true if `host` meets a generated job's constraints and datacenters.
bool Meets(const jobs::Job& job, const jobs::Group& group,
           const jobs::Host& host);
// The same for a new allocation. A node with a full disk withdraws its drivers,
// but keeps its tasks.
bool MeetsForPlacement(const jobs::Job& job, const jobs::Group& group,
                       const jobs::Host& host);

// Returns whether the group has reached its goal, and why not. Requires that
// every allocation is healthy or finished.
GroupGoalResult CheckGroupGoal(const jobs::JobTables& tables,
                               const jobs::JobVersion& version,
                               const jobs::Group& group);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_GROUP_GOAL_H_
