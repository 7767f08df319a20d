#ifndef JACO_RESOURCES_VARIABLE_VARIABLE_COMMANDS_H_
#define JACO_RESOURCES_VARIABLE_VARIABLE_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// `jaco var put|get|list|purge|lock|keys|rotate-key`.
void AddVariableCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_VARIABLE_VARIABLE_COMMANDS_H_
