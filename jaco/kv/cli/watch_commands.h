#ifndef JACO_KV_CLI_WATCH_COMMANDS_H_
#define JACO_KV_CLI_WATCH_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

void AddWatchCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_WATCH_COMMANDS_H_
