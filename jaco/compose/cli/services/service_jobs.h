// The batch jobs that run a service of a stack once, or on a schedule.
//
// Their IDs are STACK/run-SERVICE-SUFFIX and STACK/schedule-SERVICE. The
// servers let them act as the stack; see images::StackOf. Functions that take a
// client return false after printing an error.

#ifndef JACO_COMPOSE_CLI_SERVICES_SERVICE_JOBS_H_
#define JACO_COMPOSE_CLI_SERVICES_SERVICE_JOBS_H_

#include <optional>
#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/compose/cli/services/service_groups.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose::cli {

// Keys of the jobs' meta. The second marks a run that is hidden once it exits.
inline constexpr char kServiceMeta[] = "jaco.service";
inline constexpr char kRemovedMeta[] = "jaco.remove";

// Returns true if the JSON of a stack has a scheduled service.
bool MentionsSchedule(const cmd::Json& job);

// Returns a job that runs the first service of `group` once. As in Docker, it
// does not share the replicas' anonymous volumes.
jobs::Job RunJobOf(const jobs::Job& stack, const jobs::Group& group,
                   const std::string& suffix);
// Returns the periodic job of a scheduled service.
jobs::Job ScheduleJobOf(const jobs::Job& stack, const jobs::Group& group);

// Returns the list entries of the stack's runs and schedules, and of the runs
// of those schedules. `groups` selects services, unless it is empty. Returns
// nullopt after printing an error.
std::optional<std::vector<cmd::Json>> ListServiceJobs(
    jobs::cli::JobClient& client, const std::string& stack,
    const GroupNames& groups);
// Deletes those jobs, and waits until their containers have exited.
bool RemoveServiceJobs(jobs::cli::JobClient& client, const std::string& stack,
                       const GroupNames& groups);

// Has the servers check the periodic jobs that `stack` needs.
bool CheckSchedules(jobs::cli::JobClient& client, const jobs::Job& stack);
// Makes the periodic jobs match `is`, the revision that has replaced `was`.
// Stops the runs of the schedules that end.
bool UpdateSchedules(jobs::cli::JobClient& client, const cmd::Json& was,
                     const cmd::Json& is);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_SERVICES_SERVICE_JOBS_H_
