#ifndef JACO_KV_CLI_COMPACT_COMMANDS_H_
#define JACO_KV_CLI_COMPACT_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the command `kv compact`.
void AddCompactCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_COMPACT_COMMANDS_H_
