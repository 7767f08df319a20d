#ifndef JACO_JOBS_CLI_RESTART_COMMAND_H_
#define JACO_JOBS_CLI_RESTART_COMMAND_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds the command `job restart`.
void AddRestartCommand(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_RESTART_COMMAND_H_
