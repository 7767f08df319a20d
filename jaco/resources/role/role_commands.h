#ifndef JACO_RESOURCES_ROLE_ROLE_COMMANDS_H_
#define JACO_RESOURCES_ROLE_ROLE_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// `jaco role grant|revoke|list|delete`.
void AddRoleCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_ROLE_ROLE_COMMANDS_H_
