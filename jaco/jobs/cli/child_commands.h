#ifndef JACO_JOBS_CLI_CHILD_COMMANDS_H_
#define JACO_JOBS_CLI_CHILD_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds the commands `job dispatch` and `job periodic force`.
void AddChildCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_CHILD_COMMANDS_H_
