#ifndef JACO_OPS_CLI_COPY_COMMANDS_H_
#define JACO_OPS_CLI_COPY_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `kv import` and `kv export`.
void AddCopyCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_COPY_COMMANDS_H_
