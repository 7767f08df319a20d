#ifndef JACO_CMD_CLIENT_API_COMMANDS_H_
#define JACO_CMD_CLIENT_API_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the command `jaco api METHOD PATH`.
void AddApiCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CLIENT_API_COMMANDS_H_
