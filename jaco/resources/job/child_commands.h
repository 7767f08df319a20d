#ifndef JACO_RESOURCES_JOB_CHILD_COMMANDS_H_
#define JACO_RESOURCES_JOB_CHILD_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// job dispatch, job periodic force.
void AddChildCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_CHILD_COMMANDS_H_
