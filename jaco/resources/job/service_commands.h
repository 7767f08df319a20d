#ifndef JACO_RESOURCES_JOB_SERVICE_COMMANDS_H_
#define JACO_RESOURCES_JOB_SERVICE_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// service list, info.
void AddServiceCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_SERVICE_COMMANDS_H_
