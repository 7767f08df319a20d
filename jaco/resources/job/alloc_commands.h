#ifndef JACO_RESOURCES_JOB_ALLOC_COMMANDS_H_
#define JACO_RESOURCES_JOB_ALLOC_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// alloc stop, restart, signal.
void AddAllocCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_ALLOC_COMMANDS_H_
