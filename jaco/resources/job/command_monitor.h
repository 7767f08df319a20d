// Following a change of a job until its tasks have started or ended.

#ifndef JACO_RESOURCES_JOB_COMMAND_MONITOR_H_
#define JACO_RESOURCES_JOB_COMMAND_MONITOR_H_

#include <string>

#include "jaco/resources/job/command_answer.h"
#include "jaco/resources/job/command_client.h"

namespace jaco::cmd {

inline constexpr int kExitUnplaced = 2;

// The things that a command answers for.
enum class Concern {
  kNewAllocations,
  kWholeJob,  // also allocations that were failing before
  kOutcome,   // also the end of a service's update, or of a batch job
};

// Waits for the evaluation, says what it has done to the allocations of the
// job, which were `before`, and waits a while for the new ones to start. The
// result is kExitUnplaced when something has no place, else 1 when a task fails
// or for an error. Beyond kNewAllocations, a deployment that is under way is
// followed, and gives the result.
int FollowEvaluation(JobClient& client, const std::string& job_id,
                     const std::string& evaluation_id, const Json& before,
                     Concern concern);

// Waits for what kOutcome adds, while the job stays as it was `submitted`; the
// exit code.
int AwaitOutcome(JobClient& client, const Json& submitted);

// Waits until the allocations of a stopped job have ended; the exit code.
int FollowStop(JobClient& client, const std::string& job_id);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_MONITOR_H_
