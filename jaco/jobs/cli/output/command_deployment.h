// Formats deployments and health checks for the CLI.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_DEPLOYMENT_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_DEPLOYMENT_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "jaco/cli/command_answer.h"
#include "jaco/jobs/cli/output/command_terms.h"

namespace jaco::jobs::cli {

// Returns true if the deployment is running or paused.
bool IsActive(const cmd::Json& deployment);
// Returns true if the canaries are healthy and wait for manual promotion.
bool AwaitsOperator(const cmd::Json& deployment);
// Returns when the deployment will fail unless it makes progress, or
// InfiniteFuture if it has no deadline.
absl::Time DeadlineOfProgress(const cmd::Json& deployment);

// Returns a title such as "Deployment ab12cd34 of version 3".
std::string TitleOf(const cmd::Json& deployment, const JobTerms& terms = {});
// Returns a line with the counts of one entry of a deployment's "TaskGroups".
std::string ProgressOf(const std::string& name, const cmd::Json& group,
                       const JobTerms& terms = {});
// Returns lines that describe the deployment's status and what to do next.
std::string DescribeDeploymentStatus(const cmd::Json& deployment,
                                     const JobTerms& terms = {});
// Returns a table of the deployment's groups. `failing` has the number of each
// group's allocations that fail without having been marked as unhealthy.
std::string FormatProgress(const cmd::Json& deployment,
                           const std::map<std::string, int64_t>& failing = {});

// Returns the individual checks from an allocation's response, which is an
// object, or from a service entry, which is an array.
std::vector<cmd::Json> EachCheck(const cmd::Json& checks);
// Describes the first failing check with the first line of its output. Returns
// an empty string if no check fails.
std::string WhyChecksFail(const cmd::Json& checks);
// Returns a table of the checks, or an empty string if there are none.
std::string FormatChecks(const cmd::Json& checks);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_DEPLOYMENT_H_
