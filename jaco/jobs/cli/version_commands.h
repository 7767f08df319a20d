#ifndef JACO_JOBS_CLI_VERSION_COMMANDS_H_
#define JACO_JOBS_CLI_VERSION_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `job history`, `job revert` and `job scale`.
void AddVersionCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_VERSION_COMMANDS_H_
