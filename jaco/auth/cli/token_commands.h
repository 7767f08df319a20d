#ifndef JACO_AUTH_CLI_TOKEN_COMMANDS_H_
#define JACO_AUTH_CLI_TOKEN_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `token issue`, `rotate`, `list` and `revoke`.
void AddTokenCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_AUTH_CLI_TOKEN_COMMANDS_H_
