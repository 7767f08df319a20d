#ifndef JACO_JOBS_CLI_ALLOC_COMMANDS_H_
#define JACO_JOBS_CLI_ALLOC_COMMANDS_H_

#include <string>

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Returns the body of a request to restart one task of an allocation, or its
// running tasks if `task` is empty.
std::string RestartRequestBody(const std::string& task, bool all_tasks);

// Adds the commands `alloc stop`, `alloc restart` and `alloc signal`.
void AddAllocCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_ALLOC_COMMANDS_H_
