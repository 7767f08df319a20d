// CLI helpers for periodic and parameterized jobs, whose children do the work.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_PARENT_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_PARENT_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

// IsParent and KindOf accept either a full job or an entry of the job list.
bool IsParent(const cmd::Json& job);
// Returns, for example, "service", "batch/periodic" or "batch/parameterized".
std::string KindOf(const cmd::Json& job);

// Formats a future time, such as "2026-08-01T10:00:00Z (in 5m)". Returns an
// empty string if the time is not set.
std::string Coming(const cmd::Json& time, absl::Time now);
// Returns a line that says how or when the parent's next child is created.
std::string NextChildOf(const cmd::Json& job, absl::Time now);
// Returns the `job status` rows for the job's parent, schedule and dispatch
// parameters.
cmd::Rows FamilyOf(const cmd::Json& job, absl::Time now);

// Returns the job list entries of the job's children, newest first, or nullopt
// after an error.
std::optional<std::vector<cmd::Json>> ChildrenOf(JobClient& client,
                                                 const std::string& job_id);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_PARENT_H_
