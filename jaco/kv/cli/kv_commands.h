#ifndef JACO_KV_CLI_KV_COMMANDS_H_
#define JACO_KV_CLI_KV_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `kv get`, `put`, `del`, `txn`, `watch`, `lease`, `lock`,
// `elect` and `compact`.
void AddKvCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_KV_COMMANDS_H_
