#ifndef JACO_JOBS_CLI_LOG_COMMANDS_H_
#define JACO_JOBS_CLI_LOG_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `job logs` and `alloc logs`.
void AddLogCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_LOG_COMMANDS_H_
