#ifndef JACO_OPS_CLI_SNAPSHOT_COMMANDS_H_
#define JACO_OPS_CLI_SNAPSHOT_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `operator snapshot save`, `restore` and `inspect`.
void AddSnapshotCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_SNAPSHOT_COMMANDS_H_
