#ifndef JACO_CLUSTER_CLI_AUTOPILOT_COMMANDS_H_
#define JACO_CLUSTER_CLI_AUTOPILOT_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `operator autopilot get-config`, `set-config` and `health`.
void AddAutopilotCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_AUTOPILOT_COMMANDS_H_
