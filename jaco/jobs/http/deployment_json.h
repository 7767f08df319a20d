// Encodes deployments and job scaling status for Nomad's API.

#ifndef JACO_JOBS_HTTP_DEPLOYMENT_JSON_H_
#define JACO_JOBS_HTTP_DEPLOYMENT_JSON_H_

#include <string>

#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::net {

// The deployment may be an outdated copy, but its canaries always come from the
// current tables.
std::string EncodeDeployment(const jobs::JobTables& tables,
                             const jobs::Deployment& deployment);
std::string EncodeDeploymentOutcome(const jobs::Outcome& outcome);

// Encodes the counts of a job's groups and their scaling events, newest first.
std::string EncodeScale(const jobs::JobTables& tables,
                        const jobs::JobRecord& job);

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_DEPLOYMENT_JSON_H_
