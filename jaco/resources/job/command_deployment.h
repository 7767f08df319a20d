// Deployments and health checks, in plain words.

#ifndef JACO_RESOURCES_JOB_COMMAND_DEPLOYMENT_H_
#define JACO_RESOURCES_JOB_COMMAND_DEPLOYMENT_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "jaco/resources/job/command_answer.h"

namespace jaco::cmd {

// The deployment is running or paused.
bool IsActive(const Json& deployment);
// Canaries have to be promoted by hand, and the counts say that they may be.
bool AwaitsOperator(const Json& deployment);
// The time at which it fails without progress; InfiniteFuture: there is none.
absl::Time DeadlineOfProgress(const Json& deployment);

// "Deployment ab12cd34 of version 3".
std::string TitleOf(const Json& deployment);
// A line with the counts of one of a deployment's "TaskGroups".
std::string ProgressOf(const std::string& name, const Json& group);
// Lines about what has become of the deployment, and what may be done next.
std::string StandOf(const Json& deployment);
// A table of its groups.
std::string FormatProgress(const Json& deployment);

// The checks in an answer about an allocation or in an entry of a service.
std::vector<Json> EachCheck(const Json& checks);
// The first of them that fails, with a line of its output; empty: none does.
std::string WhyChecksFail(const Json& checks);
// A table of them; empty when there are none.
std::string FormatChecks(const Json& checks);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_DEPLOYMENT_H_
