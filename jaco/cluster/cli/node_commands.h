#ifndef JACO_CLUSTER_CLI_NODE_COMMANDS_H_
#define JACO_CLUSTER_CLI_NODE_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `node issue-join-token`, `join`, `list` and `remove`.
void AddNodeCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_NODE_COMMANDS_H_
