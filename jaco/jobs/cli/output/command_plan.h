// Formats the result of a dry run for the CLI.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_PLAN_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_PLAN_H_

#include <string>

#include "jaco/cli/command_answer.h"

namespace jaco::cmd {

// Formats a "Diff" with one line per change: + added, - deleted, ~ edited. For
// a block that is added or deleted as a whole, only the name is shown.
std::string FormatDiff(const Json& diff);

// Describes what would happen to each group's allocations, and which
// allocations would be preempted.
std::string FormatDryRunResult(const Json& plan);

// Returns true if running the job would change the job or an allocation, or
// leave an allocation unplaced.
bool ChangesAnything(const Json& plan);

// Returns the warnings of a job's or a drain's plan about data that would be
// lost or left behind.
std::string FormatDataWarnings(const Json& plan);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_PLAN_H_
