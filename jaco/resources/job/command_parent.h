// Periodic and parameterized jobs, whose children do the work.

#ifndef JACO_RESOURCES_JOB_COMMAND_PARENT_H_
#define JACO_RESOURCES_JOB_COMMAND_PARENT_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "jaco/resources/job/command_answer.h"
#include "jaco/resources/job/command_client.h"
#include "jaco/resources/job/command_words.h"

namespace jaco::cmd {

// These two take a job in full, or as in a list.
bool IsParent(const Json& job);
// "service", "batch/periodic", "batch/parameterized".
std::string KindOf(const Json& job);

// "2026-08-01T10:00:00Z (in 5m)"; empty when there is no time.
std::string Coming(const Json& time, absl::Time now);
// A line about the way in which the parent gets its next child.
std::string NextChildOf(const Json& job, absl::Time now);
// The rows of `job status` about the job's parent, or its way to get children.
Rows FamilyOf(const Json& job, absl::Time now);

// The children as in a list of jobs, the newest first; nullopt after an error.
std::optional<std::vector<Json>> ChildrenOf(JobClient& client,
                                            const std::string& job_id);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_PARENT_H_
