#ifndef JACO_JOBS_CLI_JOB_COMMANDS_H_
#define JACO_JOBS_CLI_JOB_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds all commands for jobs, allocations and the nodes that run them.
void AddJobCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_JOB_COMMANDS_H_
