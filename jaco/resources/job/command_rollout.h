// Following a deployment until it has ended or needs an operator.

#ifndef JACO_RESOURCES_JOB_COMMAND_ROLLOUT_H_
#define JACO_RESOURCES_JOB_COMMAND_ROLLOUT_H_

#include <string>

#include "jaco/resources/job/command_answer.h"
#include "jaco/resources/job/command_client.h"

namespace jaco::cmd {

// Prints the progress of the deployment, and what holds it up. The result is 0
// when it succeeds, or when its canaries are healthy and wait for promotion.
// When it fails, the revert that this has begun is followed too; the result is
// 1 then, as for one that is cancelled and for an error.
int FollowDeployment(JobClient& client, const std::string& id);

// The same for the deployment that a revert has begun, if the job is reverted
// because of `failed`. The result is 0 when there is no revert.
int FollowRevert(JobClient& client, const Json& failed);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_ROLLOUT_H_
