// Builds the list of allocations that a poll returns to an agent.

#ifndef JACO_JOBS_SERVICE_HOST_WORK_H_
#define JACO_JOBS_SERVICE_HOST_WORK_H_

#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns true if the agent has exactly the node's current assignments. Both
// functions in this file require the poll's marks to be sorted.
bool HasCurrentAssignments(const HostIndex& host, const Poll& poll);

// Fills in the fields of `work` that describe allocations and the mesh.
void FillWork(const JobTables& tables, const HostIndex& host, const Poll& poll,
              Work* work);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_HOST_WORK_H_
