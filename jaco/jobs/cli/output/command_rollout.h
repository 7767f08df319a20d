// Follows a deployment until it finishes or needs an operator.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_ROLLOUT_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_ROLLOUT_H_

#include <string>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

// Prints the deployment's progress and anything that delays it. Returns 0 if it
// succeeds or waits for other regions to finish, or if its healthy canaries
// wait for promotion. Returns 1 if it fails or is cancelled, or on an error.
// After a failure, also follows any automatic revert.
int FollowDeployment(JobClient& client, const std::string& id);

// Follows the deployment of the automatic revert that `failed` caused. Returns
// 0 if there is no revert.
int FollowRevert(JobClient& client, const cmd::Json& failed);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_ROLLOUT_H_
