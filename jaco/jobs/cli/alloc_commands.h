#ifndef JACO_JOBS_CLI_ALLOC_COMMANDS_H_
#define JACO_JOBS_CLI_ALLOC_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds the commands `alloc stop`, `alloc restart` and `alloc signal`.
void AddAllocCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_ALLOC_COMMANDS_H_
