#ifndef JACO_CLUSTER_CLI_SERVER_COMMANDS_H_
#define JACO_CLUSTER_CLI_SERVER_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the Nomad-compatible commands `jaco server force-leave`, `join` and
// `members`.
void AddServerCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_SERVER_COMMANDS_H_
