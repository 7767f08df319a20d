#ifndef JACO_OPS_CLI_BACKUP_COMMANDS_H_
#define JACO_OPS_CLI_BACKUP_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the command `backup`.
void AddBackupCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_BACKUP_COMMANDS_H_
