#ifndef JACO_RESOURCES_JOB_VERSION_COMMANDS_H_
#define JACO_RESOURCES_JOB_VERSION_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// job history, revert, scale.
void AddVersionCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_VERSION_COMMANDS_H_
