// The things that are wrong with a job, in plain words.

#ifndef JACO_RESOURCES_JOB_COMMAND_TROUBLE_H_
#define JACO_RESOURCES_JOB_COMMAND_TROUBLE_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "jaco/resources/job/command_answer.h"
#include "jaco/resources/job/command_client.h"

namespace jaco::cmd {

// The job runs to an end.
bool IsBatch(const Json& job);
// The job runs on every node that meets its constraints.
bool IsOnEveryHost(const Json& job);
// The result is null when the job has no such group.
Json GroupOf(const Json& job, const std::string& name);
// No process of the allocation runs, as far as the servers know.
bool HasEnded(const Json& allocation);
// The servers have not told the allocation to stop.
bool IsWanted(const Json& allocation);
// All its tasks have run for the time that its group asks for.
bool IsHealthy(const Json& allocation);
// The allocation was found bad, by its deployment or by an operator.
bool IsUnhealthy(const Json& allocation);
// A canary runs beside the allocation of its name, until it is promoted.
bool IsCanary(const Json& allocation);
// "web.cache[0] (90fc1dfe) on node-1".
std::string Whereabouts(const Json& allocation);
// Allocations of one seat follow each other. It is their name; but a canary has
// one of its own, and so has each node for the jobs that run on all.
std::string SeatOf(const Json& allocation);
// The newest allocation of each seat, by group and number.
std::vector<Json> NewestOfEachName(const Json& allocations);
// By job, group and number; the newest of a name first.
std::vector<Json> InOrder(const Json& allocations);

// The reason why a task of the allocation has failed, or waits to be started
// again after a failure; empty when none does.
std::string WhyItFails(const Json& allocation);
// The allocations of the job's present version that have failed and have no
// successor, or in which a task waits to be started again after a failure.
std::vector<Json> FailingOf(const Json& job, const Json& allocations);
// The last word of a task that waits for a template, or is not healthy in time;
// empty when there is none.
std::string WhyItLingers(const Json& allocation);
// The reason why the allocation is pending. `all` are those of its job.
std::string WhyItWaits(const Json& allocation, const Json& all);

// The "FailedTGAllocs" that hold now, by the evaluations of a job; null when
// nothing waits for room.
Json UnplacedOf(const Json& evaluations);
// Whether no host at all took work when these "FailedTGAllocs" were made.
bool LacksHosts(const Json& unplaced);
// The reasons in "FailedTGAllocs" as lines, with the needs of `job` and with
// what the list `hosts` tells.
std::string WhyUnplaced(const Json& unplaced, const Json& job,
                        const Json& hosts);

// A line about the allocations that a rolling update has yet to replace; empty:
// there are none.
std::string UpdateOf(const Json& job, const Json& allocations);

// All that the servers know of a job.
struct JobPicture {
  Json job;
  Json allocations;
  Json evaluations;
  Json hosts;            // null unless something is unplaced
  Json deployment = {};  // the latest; null for a job that has none
};
std::optional<JobPicture> PictureOf(JobClient& client, const Json& job);

// The names of the job's services that have checks.
std::set<std::string> CheckedServicesOf(const Json& job);
// Lines about the allocations whose checks fail; nullopt after an error.
std::optional<std::string> FailingChecksOf(JobClient& client,
                                           const JobPicture& picture);
// The deployment of the version in force has failed.
bool HasFailedDeployment(const JobPicture& picture);
// Lines about all that keeps the job from running as wanted; empty: nothing.
std::string TroublesOf(const JobPicture& picture, absl::Time now);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_TROUBLE_H_
