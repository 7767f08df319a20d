#ifndef JACO_JOBS_CLI_SCHEDULER_COMMANDS_H_
#define JACO_JOBS_CLI_SCHEDULER_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds the commands `operator scheduler get-config` and `set-config`.
void AddSchedulerCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_SCHEDULER_COMMANDS_H_
