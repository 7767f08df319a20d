// Follows a job change until the job's tasks have started or exited.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_MONITOR_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_MONITOR_H_

#include <string>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

inline constexpr int kExitUnplaced = 2;

// Selects what a command waits for and bases its exit code on.
enum class WaitScope {
  kNewAllocations,
  kWholeJob,  // Also covers allocations that were already failing.
  kOutcome,   // Also waits for a service's update or a batch job to complete.
};

// Waits for the evaluation, prints how it changed the job's allocations
// compared with `before`, and waits a limited time for new allocations to
// start. Returns kExitUnplaced if an allocation cannot be placed, 1 if a task
// fails or on an error, and otherwise 0. Unless `concern` is kNewAllocations,
// an active deployment is followed and determines the result.
int FollowEvaluation(JobClient& client, const std::string& job_id,
                     const std::string& evaluation_id, const cmd::Json& before,
                     WaitScope concern);

// Waits until a batch job completes or any other job is healthy. Fails if the
// job changes from `submitted`. Returns the exit code.
int AwaitOutcome(JobClient& client, const cmd::Json& submitted);

// Waits until the allocations of a stopped job have finished. Returns the exit
// code.
int FollowStop(JobClient& client, const std::string& job_id);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_MONITOR_H_
