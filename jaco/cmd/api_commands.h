#ifndef JACO_CMD_API_COMMANDS_H_
#define JACO_CMD_API_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// `jaco api METHOD PATH`.
void AddApiCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CMD_API_COMMANDS_H_
