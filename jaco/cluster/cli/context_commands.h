#ifndef JACO_CLUSTER_CLI_CONTEXT_COMMANDS_H_
#define JACO_CLUSTER_CLI_CONTEXT_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds `jaco context list`, `use`, `show`, `add` and `remove`.
void AddContextCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_CONTEXT_COMMANDS_H_
