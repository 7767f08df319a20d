#ifndef JACO_RESOURCES_JOB_JOB_COMMANDS_H_
#define JACO_RESOURCES_JOB_JOB_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// All commands about jobs, allocations and the hosts that run them.
void AddJobCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_JOB_COMMANDS_H_
