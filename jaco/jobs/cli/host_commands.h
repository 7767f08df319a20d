#ifndef JACO_JOBS_CLI_HOST_COMMANDS_H_
#define JACO_JOBS_CLI_HOST_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds the command `node status`.
void AddHostCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_HOST_COMMANDS_H_
