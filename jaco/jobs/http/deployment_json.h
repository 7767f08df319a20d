// Encodes deployments and job scaling status for Nomad's API.

#ifndef JACO_JOBS_HTTP_DEPLOYMENT_JSON_H_
#define JACO_JOBS_HTTP_DEPLOYMENT_JSON_H_

#include <string>

#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs::http {

// The deployment may be an outdated copy, but its canaries always come from the
// current tables.
std::string EncodeDeployment(const JobTables& tables,
                             const Deployment& deployment);
std::string EncodeDeploymentOutcome(const Outcome& outcome);

// Encodes the counts of a job's groups and their scaling events, newest first.
std::string EncodeScale(const JobTables& tables, const JobRecord& job);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_DEPLOYMENT_JSON_H_
