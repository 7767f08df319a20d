#ifndef JACO_RESOURCES_JOB_STATUS_COMMANDS_H_
#define JACO_RESOURCES_JOB_STATUS_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// job status, alloc status.
void AddStatusCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_STATUS_COMMANDS_H_
