#ifndef JACO_CLUSTER_CLI_CLUSTER_COMMANDS_H_
#define JACO_CLUSTER_CLI_CLUSTER_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds `jaco cluster init`, `upgrade`, `status`, `browser-ca`, `rotate-ca` and
// `retire-ca`, and `jaco context`.
void AddClusterCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_CLUSTER_COMMANDS_H_
