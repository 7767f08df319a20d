// Selects, stops and combines the groups of a stack's job. Nothing here
// contacts the cluster.

#ifndef JACO_COMPOSE_CLI_SERVICES_SERVICE_GROUPS_H_
#define JACO_COMPOSE_CLI_SERVICES_SERVICE_GROUPS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/command_answer.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose::cli {

using GroupNames = std::set<std::string>;

// Converts the servers' JSON of a stack. If the whole job is stopped, each
// group of the result is. A null value gives a job without groups. Fails with
// config_mismatch if the job has settings that this client does not know.
absl::StatusOr<jobs::Job> StackOfJson(const cmd::Json& deployed);
cmd::Json JsonOfStack(const jobs::Job& job);
// Returns the members of a registration, each with a leading comma, that make
// it fail unless the current revision is `deployed`.
std::string EnforcingMembers(const cmd::Json& deployed);

// These two take the servers' JSON of revisions.
// Returns true if `other` has a stopped service that `current` does not.
bool StopsMoreServices(const cmd::Json& current, const cmd::Json& other);
// Returns a table of the stopped and scheduled services, which have no
// replicas, or an empty string. `service` selects one, unless it is empty.
std::string FormatIdleServices(const cmd::Json& deployed,
                               const std::string& service);

// Returns the group in which a service runs, or null.
const jobs::Group* GroupOfService(const jobs::Job& job,
                                  absl::string_view service);
// Returns the groups of `services`, or all groups if that is empty. Fails with
// not_found.
absl::StatusOr<GroupNames> GroupsOfServices(
    const jobs::Job& job, const std::vector<std::string>& services);
// Returns `groups` and the groups on which they depend through any chain.
GroupNames WithDependencies(const jobs::Job& job, GroupNames groups);
// Returns those of `groups` on which no other one depends through any chain.
GroupNames WithoutDependencies(const jobs::Job& job, const GroupNames& groups);

// Removes the files, builds, secrets and pulls that only other groups need.
void KeepInputsOf(const GroupNames& groups, ComposedJob& composed);

// Returns the job `wanted` with only its groups `updated`, and with the groups
// `kept` of `deployed`.
jobs::Job CombineGroups(const jobs::Job& wanted, const GroupNames& updated,
                        const jobs::Job& deployed, const GroupNames& kept);

// Removes the dependencies on missing groups, and weakens those that wait for
// the completion of a group that does not complete.
void RepairDependencies(jobs::Job& job);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_SERVICES_SERVICE_GROUPS_H_
