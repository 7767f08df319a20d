#ifndef JACO_JOBS_CLI_STATUS_COMMANDS_H_
#define JACO_JOBS_CLI_STATUS_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `job status` and `alloc status`.
void AddStatusCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_STATUS_COMMANDS_H_
