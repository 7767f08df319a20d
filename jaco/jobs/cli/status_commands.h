#ifndef JACO_JOBS_CLI_STATUS_COMMANDS_H_
#define JACO_JOBS_CLI_STATUS_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds the commands `job status` and `alloc status`.
void AddStatusCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_STATUS_COMMANDS_H_
