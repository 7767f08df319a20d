// Checks who has which subnet, address, domain and published port.

#ifndef JACO_SIM_CLUSTER_JOBS_MESH_ADDRESS_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_MESH_ADDRESS_RULES_H_

#include <string>

#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

// Returns true if the node may get new allocations in the mesh.
bool CanRunMeshTasks(const jobs::Host& host);

// Returns true if another running job has a domain or port of `job`.
bool IsPublishedByAnother(const jobs::JobTables& tables, const jobs::Job& job);

// Checks the state after a log entry.
void CheckMeshAddresses(const jobs::JobTables& tables, Findings& findings);

// Describes a ready node that could have a subnet but has none, or returns an
// empty string.
std::string MissingSubnet(const jobs::JobTables& tables);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MESH_ADDRESS_RULES_H_
