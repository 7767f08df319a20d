// Diagnoses a job's problems and describes them for the CLI.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_PROBLEMS_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_PROBLEMS_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "jaco/cli/command_answer.h"
#include "jaco/jobs/cli/output/command_health.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

// Returns true for batch and sysbatch jobs.
bool IsBatch(const cmd::Json& job);
// Returns true if the job runs on every node that meets its constraints.
bool IsOnEveryHost(const cmd::Json& job);
// Returns true if the job was generated from a compose file.
bool IsComposed(const cmd::Json& job);
// Returns the group with this name, or a null value if there is none.
cmd::Json GroupOf(const cmd::Json& job, const std::string& name);
// Returns true if, as far as the servers know, none of the allocation's
// processes is running.
bool HasEnded(const cmd::Json& allocation);
// Returns true if the servers have not told the allocation to stop.
bool IsWanted(const cmd::Json& allocation);
// Returns true if all the allocation's tasks have been running for the group's
// min_healthy_time.
bool IsHealthy(const cmd::Json& allocation);
// Returns true if the deployment or an operator marked the allocation
// unhealthy.
bool IsUnhealthy(const cmd::Json& allocation);
// Returns true for a canary, which runs alongside the allocation with the same
// name until it is promoted.
bool IsCanary(const cmd::Json& allocation);
// Returns a label such as "web.cache[0] (90fc1dfe) on node-1".
std::string AllocationLabel(const cmd::Json& allocation);
// Returns a key that is shared by allocations that replace one another. The key
// is the allocation's name, with a suffix for a canary, or with the node for a
// job that runs on every node.
std::string PlacementKeyOf(const cmd::Json& allocation);
// Returns the newest allocation for each PlacementKeyOf key, ordered by group
// and slot.
std::vector<cmd::Json> NewestOfEachName(const cmd::Json& allocations);
// Returns the allocations ordered by job, group and slot, and then newest
// first.
std::vector<cmd::Json> InOrder(const cmd::Json& allocations);

// Returns why a task of the allocation has failed or is waiting to restart
// after a failure. Returns an empty string if no task is in that state.
std::string WhyItFails(const cmd::Json& allocation);
// Returns the allocations of the current version that have failed without being
// replaced, or that have a task waiting to restart after a failure.
std::vector<cmd::Json> FailingOf(const cmd::Json& job,
                                 const cmd::Json& allocations);
// Returns the latest message of a task that is waiting for a template or has
// missed its healthy deadline, or an empty string.
std::string WhyItIsDelayed(const cmd::Json& allocation);
// Returns why the allocation is pending. `all` are the allocations of its job.
std::string WhyItWaits(const cmd::Json& allocation, const cmd::Json& all);

// Returns the current "FailedTGAllocs" from a job's evaluations, or a null
// value if nothing is waiting for capacity.
cmd::Json UnplacedOf(const cmd::Json& evaluations);
// Returns true if no node was ready and eligible when these "FailedTGAllocs"
// were recorded.
bool LacksHosts(const cmd::Json& unplaced);
// Like JobClient::Hosts, but returns a null value if the token may not read
// nodes.
std::optional<cmd::Json> HostsIfAllowed(JobClient& client);
// Returns lines that explain "FailedTGAllocs", using the requirements of `job`
// and the node list `hosts`, which is null if unknown.
std::string WhyUnplaced(const cmd::Json& unplaced, const cmd::Json& job,
                        const cmd::Json& hosts);

// Returns a line for each group that waits for its dependencies.
std::string DescribeWaitingGroups(const cmd::Json& job);

// Returns a line about the allocations that a rolling update has not replaced
// yet, or an empty string if there are none.
std::string UpdateOf(const cmd::Json& job, const cmd::Json& allocations);

// A job with its allocations, evaluations and latest deployment.
struct JobStatusView {
  cmd::Json job;
  cmd::Json allocations;
  cmd::Json evaluations;
  cmd::Json hosts;            // Null unless an allocation is unplaced.
  cmd::Json deployment = {};  // Null if the job has no deployment.
  HealthReport health = {};   // FetchJobStatusView leaves this empty.
};
std::optional<JobStatusView> FetchJobStatusView(JobClient& client,
                                                const cmd::Json& job);

// Returns the names of the job's services that have checks.
std::set<std::string> CheckedServicesOf(const cmd::Json& job);
// Returns lines about allocations with failing checks, or nullopt after an
// error.
std::optional<std::string> FailingChecksOf(JobClient& client,
                                           const JobStatusView& view);
// Returns true if the deployment of the current version has failed.
bool HasFailedDeployment(const JobStatusView& view);
// Returns a line with the commands for a compose deployment whose update has
// failed. It omits a rollback that the servers have refused for `deployment`.
std::string NextAfterComposeFailure(const cmd::Json& job,
                                    const cmd::Json& deployment = {});
// Returns lines about everything that keeps the job from running as specified,
// or an empty string.
std::string DescribeProblemsOf(const JobStatusView& view, absl::Time now);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_PROBLEMS_H_
