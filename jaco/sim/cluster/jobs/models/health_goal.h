// Compares the health that servers report with the simulated processes.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_HEALTH_GOAL_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_HEALTH_GOAL_H_

#include <set>
#include <string>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// Describes a false alarm or an unreported outage, or returns an empty string.
// `running` has the IDs of the allocations that have a process.
// REQUIRES: UnmetGoal is empty, and programs and checks no longer fail.
std::string HealthMismatch(const jobs::JobTables& tables,
                           std::set<std::string> running);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_HEALTH_GOAL_H_
