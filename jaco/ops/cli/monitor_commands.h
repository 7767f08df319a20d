#ifndef JACO_OPS_CLI_MONITOR_COMMANDS_H_
#define JACO_OPS_CLI_MONITOR_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds `jaco monitor`, which follows the log of the server that it connects to.
void AddMonitorCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_MONITOR_COMMANDS_H_
