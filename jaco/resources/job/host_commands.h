#ifndef JACO_RESOURCES_JOB_HOST_COMMANDS_H_
#define JACO_RESOURCES_JOB_HOST_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// node status.
void AddHostCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_HOST_COMMANDS_H_
