// Compares the scheduler's plans with the slot model and the placement model.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_PLAN_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_PLAN_MODEL_H_

#include <cstdint>
#include <string>

#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/models/placement_model.h"

namespace jaco::sim {

// Returns the first action that the plans lack or must not have, or an empty
// string. The plans must have been computed from exactly `tables`. `unix_ms` is
// the leader's time at that moment.
std::string CheckPlans(const jobs::JobTables& tables, const jobs::Plans& plans,
                       int64_t unix_ms);

// Returns something that the scheduler could do for the job now, although no
// evaluation of the job is due. Otherwise returns an empty string.
std::string FindUnscheduledWork(const jobs::JobTables& tables,
                                const PlacementModel& nodes,
                                const std::string& job_id);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_PLAN_MODEL_H_
