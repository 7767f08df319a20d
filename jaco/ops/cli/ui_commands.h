#ifndef JACO_OPS_CLI_UI_COMMANDS_H_
#define JACO_OPS_CLI_UI_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds `jaco ui`, which prints a link to the web UI.
void AddUiCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_UI_COMMANDS_H_
