// Relates the revisions of a deployment to each other.
//
// The servers ignore a job that equals the current one. To roll out unchanged
// files, `jaco apply` therefore puts marks into the job, which later revisions
// inherit.

#ifndef JACO_COMPOSE_CLI_REVISIONS_H_
#define JACO_COMPOSE_CLI_REVISIONS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/cli/command_answer.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose::cli {

// A key of a group's meta, where a change replaces the allocations.
inline constexpr char kRecreatedMark[] = "jaco.recreated";

// Serializes `value` for comparisons, without marks and empty members.
std::string WithoutMarks(const cmd::Json& value);

// Below, `deployed` is the current job, or a null value.

// Marks `job` so that it replaces the replicas of `services`. Returns not_found
// if one of them is not in the job.
absl::Status MarkRecreated(const cmd::Json& deployed,
                           const std::vector<std::string>& services,
                           jobs::Job& job);

// If the update or a replica of `deployed` has failed, marks `job` so that it
// starts another update. The mark replaces no running replica. The job's tasks
// must be containers.
void MarkRetried(jobs::cli::JobClient& client, const cmd::Json& deployed,
                 jobs::Job& job);

// Returns a warning for each service and volume that only `deployed` has.
std::vector<std::string> DescribeRemovals(const cmd::Json& deployed,
                                          const cmd::Json& wanted);

// Returns a warning for each service that gets a canary although only its
// mounted files change. Docker would use no second container.
std::vector<std::string> DescribeStandIns(jobs::cli::JobClient& client,
                                          const cmd::Json& deployed,
                                          const cmd::Json& wanted);

// Returns the version to roll back to: the newest stable version that differs
// from the current one in more than its marks, or else the newest that does.
// `versions` starts with the current version of a stack or another job.
std::optional<cmd::Json> RollbackTarget(const std::vector<cmd::Json>& versions);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_REVISIONS_H_
