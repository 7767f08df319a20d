#ifndef JACO_JOBS_CLI_CHILD_COMMANDS_H_
#define JACO_JOBS_CLI_CHILD_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `job dispatch` and `job periodic force`.
void AddChildCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_CHILD_COMMANDS_H_
