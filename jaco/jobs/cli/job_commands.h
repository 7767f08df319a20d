#ifndef JACO_JOBS_CLI_JOB_COMMANDS_H_
#define JACO_JOBS_CLI_JOB_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds all commands for jobs, allocations and the nodes that run them.
void AddJobCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_JOB_COMMANDS_H_
