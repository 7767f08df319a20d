#ifndef JACO_RESOURCES_JOB_SCHEDULER_COMMANDS_H_
#define JACO_RESOURCES_JOB_SCHEDULER_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// operator scheduler get-config, set-config.
void AddSchedulerCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_SCHEDULER_COMMANDS_H_
