#ifndef JACO_OPS_CLI_BOOTSTRAP_COMMANDS_H_
#define JACO_OPS_CLI_BOOTSTRAP_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds `jaco bootstrap status`, `create`, `join` and `recover`, which call the
// Redis-compatible bootstrap API.
void AddBootstrapCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_BOOTSTRAP_COMMANDS_H_
