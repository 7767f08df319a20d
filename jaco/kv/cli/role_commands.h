#ifndef JACO_KV_CLI_ROLE_COMMANDS_H_
#define JACO_KV_CLI_ROLE_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `role grant`, `revoke`, `list` and `delete`.
void AddRoleCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_ROLE_COMMANDS_H_
