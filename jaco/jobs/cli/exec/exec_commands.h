// Implements `jaco alloc exec`, `jaco job action` and `jaco exec`.

#ifndef JACO_JOBS_CLI_EXEC_EXEC_COMMANDS_H_
#define JACO_JOBS_CLI_EXEC_EXEC_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Requires the groups "alloc" and "job".
void AddExecCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_EXEC_EXEC_COMMANDS_H_
