// Reference models of jobs, nodes, allocations, deployments and evaluations.
// Each predicts all fields of a row from its previous state and a successful
// command. The functions return the first difference, or an empty string.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_OBJECT_MODELS_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_OBJECT_MODELS_H_

#include <string>

#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {

std::string CheckNodeChanges(const JobEntry& entry);
std::string CheckAllocationChanges(const JobEntry& entry);
std::string CheckDeploymentChanges(const JobEntry& entry);
std::string CheckEvaluationChanges(const JobEntry& entry);
std::string CheckJobRecordChanges(const JobEntry& entry);

// Returns true if an allocation that the deployment has marked healthy is no
// longer healthy and has not been replaced.
bool HasLostHealth(const jobs::JobTables& tables,
                   const jobs::Deployment& deployment,
                   const std::string& group);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_OBJECT_MODELS_H_
