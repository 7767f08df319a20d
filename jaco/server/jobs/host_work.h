// The work of one host, as its agent is told.

#ifndef JACO_SERVER_JOBS_HOST_WORK_H_
#define JACO_SERVER_JOBS_HOST_WORK_H_

#include "jaco/jobs/agent.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::server {

// Whether the agent has just the assignments of the host. The poll's marks are
// sorted, here and below.
bool KnowsItsWork(const jobs::HostIndex& host, const jobs::Poll& poll);

// Fills in the fields that are about allocations.
void TellWork(const jobs::JobTables& tables, const jobs::HostIndex& host,
              const jobs::Poll& poll, jobs::Work* work);

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_HOST_WORK_H_
