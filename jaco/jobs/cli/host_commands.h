#ifndef JACO_JOBS_CLI_HOST_COMMANDS_H_
#define JACO_JOBS_CLI_HOST_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the command `node status`.
void AddHostCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_HOST_COMMANDS_H_
