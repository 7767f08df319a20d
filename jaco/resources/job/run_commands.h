#ifndef JACO_RESOURCES_JOB_RUN_COMMANDS_H_
#define JACO_RESOURCES_JOB_RUN_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// job run, plan, validate, stop.
void AddRunCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_RUN_COMMANDS_H_
