// The command that restores a cluster from a backup, with or without a running
// jacod.

#ifndef JACO_CMD_REPAIR_RESTORE_COMMANDS_H_
#define JACO_CMD_REPAIR_RESTORE_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the command `restore`.
void AddRestoreCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CMD_REPAIR_RESTORE_COMMANDS_H_
