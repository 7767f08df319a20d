#ifndef JACO_KV_CLI_ALARM_COMMANDS_H_
#define JACO_KV_CLI_ALARM_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `alarm list` and `alarm disarm`.
void AddAlarmCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_ALARM_COMMANDS_H_
