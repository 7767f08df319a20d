#ifndef JACO_VARIABLES_CLI_VARIABLE_COMMANDS_H_
#define JACO_VARIABLES_CLI_VARIABLE_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `var put`, `get`, `list`, `purge`, `lock`, `unlock`, `keys`
// and `rotate-key`.
void AddVariableCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_VARIABLES_CLI_VARIABLE_COMMANDS_H_
