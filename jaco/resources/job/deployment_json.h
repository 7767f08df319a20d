// Deployments and the scale of jobs as Nomad's API shows them.

#ifndef JACO_RESOURCES_JOB_DEPLOYMENT_JSON_H_
#define JACO_RESOURCES_JOB_DEPLOYMENT_JSON_H_

#include <string>

#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/jobs/jobs.h"

namespace jaco::net {

// The deployment may be a former one; its canaries are those of now.
std::string EncodeDeployment(const jobs::JobTables& tables,
                             const jobs::Deployment& deployment);
std::string EncodeDeploymentOutcome(const jobs::Outcome& outcome);

// The counts of a job's groups, and their changes, the newest first.
std::string EncodeScale(const jobs::JobTables& tables,
                        const jobs::JobRecord& job);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_DEPLOYMENT_JSON_H_
