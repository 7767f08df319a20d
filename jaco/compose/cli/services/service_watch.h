// Waits until services have started or exited. Progress goes to standard error.

#ifndef JACO_COMPOSE_CLI_SERVICES_SERVICE_WATCH_H_
#define JACO_COMPOSE_CLI_SERVICES_SERVICE_WATCH_H_

#include <map>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "jaco/cli/command_answer.h"
#include "jaco/compose/cli/services/service_groups.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// What all replicas of a group must be. A replica that has completed meets any
// goal.
enum class ServiceGoal { kStarted, kHealthy, kCompleted, kExited };
using ServiceGoals = std::map<std::string, ServiceGoal>;  // By group.
ServiceGoals GoalsFor(const GroupNames& groups, ServiceGoal goal);

enum class ServiceProgress { kPending, kReached, kStuck };
ServiceProgress AssessServices(const jobs::cli::JobStatusView& view,
                               const ServiceGoals& goals);

// Returns the stack with its health, or nullopt after printing an error.
std::optional<jobs::cli::JobStatusView> ViewStack(jobs::cli::JobClient& client,
                                                  const std::string& stack);
// Prints why the stack's services do not start, and returns 1.
int FailWithProblems(jobs::cli::JobClient& client,
                     const jobs::cli::JobStatusView& view, ErrorCode code,
                     absl::string_view summary);

// Returns the exit code. If all groups are to be healthy, also waits until the
// revision's deployment has finished.
int AwaitServices(jobs::cli::JobClient& client, const std::string& stack,
                  const ServiceGoals& goals,
                  absl::Duration timeout = absl::InfiniteDuration());

// Waits until the replicas of `groups`, which were told to stop, have exited.
// Kills those that run for `timeout` after their stop signal. Returns false
// after printing an error.
bool AwaitExits(jobs::cli::JobClient& client, const cmd::Json& job,
                const GroupNames& groups, absl::Duration timeout);

// Returns the exit code of a task state's latest process, if one has exited.
std::optional<int> ExitCodeOfTask(const cmd::Json& task);

// Returns false for an allocation that a stop has ended or will end. One that
// had just exited by itself still counts as the finished work of its slot.
bool CountsAsReplica(const cmd::Json& allocation);
// Returns true if the allocation has completed, and not because of a stop.
bool HasSucceeded(const cmd::Json& allocation);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_SERVICES_SERVICE_WATCH_H_
