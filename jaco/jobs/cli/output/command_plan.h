// Formats the result of a dry run for the CLI.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_PLAN_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_PLAN_H_

#include <string>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/cli/output/command_terms.h"

namespace jaco::jobs::cli {

// Formats a "Diff" with one line per change: + added, - deleted, ~ edited. For
// a block that is added or deleted as a whole, only the name is shown.
std::string FormatDiff(const cmd::Json& diff);

// Describes what would happen to each group's allocations, and which
// allocations would be preempted.
std::string FormatDryRunResult(const cmd::Json& plan,
                               const JobTerms& terms = {});

// Returns true if running the job would change the job or an allocation, or
// leave an allocation unplaced.
bool ChangesAnything(const cmd::Json& plan);

// Returns the warnings of a job's or a drain's plan about data that would be
// lost or left behind.
std::string FormatDataWarnings(const cmd::Json& plan);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_PLAN_H_
