#ifndef JACO_CMD_CLIENT_CLI_RESOURCES_H_
#define JACO_CMD_CLIENT_CLI_RESOURCES_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands of all resources to `line`.
void AddResources(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CLIENT_CLI_RESOURCES_H_
