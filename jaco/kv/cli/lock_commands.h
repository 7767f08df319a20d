#ifndef JACO_KV_CLI_LOCK_COMMANDS_H_
#define JACO_KV_CLI_LOCK_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `kv lock` and `kv elect`.
void AddLockCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_LOCK_COMMANDS_H_
