#ifndef JACO_AUTH_CLI_USER_COMMANDS_H_
#define JACO_AUTH_CLI_USER_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `user list`, `set-password` and `remove`.
void AddUserCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_AUTH_CLI_USER_COMMANDS_H_
