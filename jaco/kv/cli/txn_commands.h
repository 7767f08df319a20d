#ifndef JACO_KV_CLI_TXN_COMMANDS_H_
#define JACO_KV_CLI_TXN_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

void AddTxnCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_TXN_COMMANDS_H_
