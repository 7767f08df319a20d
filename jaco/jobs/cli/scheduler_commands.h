#ifndef JACO_JOBS_CLI_SCHEDULER_COMMANDS_H_
#define JACO_JOBS_CLI_SCHEDULER_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `operator scheduler get-config` and `set-config`.
void AddSchedulerCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_SCHEDULER_COMMANDS_H_
