// Checks what a job takes from the cluster that other teams could need: ports,
// domains, node pools and the nodes' own network.

#ifndef JACO_JACO_JOBS_SERVICE_JOB_CLAIMS_H_
#define JACO_JACO_JOBS_SERVICE_JOB_CLAIMS_H_

#include "absl/status/status.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/jobs/state/teams.h"

namespace jaco::jobs {

// Fails with permission_denied unless the grants of all namespaces let a token
// with roles or policies submit the job.
absl::Status CheckGrants(const JobTables& tables, const Job& job);

// Fails with conflict if the job newly publishes a port that a job of another
// namespace has on the nodes. If `is_limited`, it also must leave most of the
// dynamic ports to others, unless they are granted to it.
absl::Status CheckNewPorts(const JobTables& tables, const Job& job,
                           bool is_limited);

// Gives a job that names no pool the first one that is granted, and confines
// its artifacts unless the nodes' network is granted.
void AdaptToGrants(const JobTables& tables, Job& job);

// Fails if the namespace's password hashes would delay each reload of the
// proxy.
absl::Status CheckHashingCost(const JobTables& tables, const Job& job);

}  // namespace jaco::jobs

#endif  // JACO_JACO_JOBS_SERVICE_JOB_CLAIMS_H_
