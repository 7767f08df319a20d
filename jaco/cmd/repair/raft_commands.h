#ifndef JACO_CMD_REPAIR_RAFT_COMMANDS_H_
#define JACO_CMD_REPAIR_RAFT_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds `jaco operator raft list-peers`, `remove-peer`, `transfer-leadership`,
// `info`, `logs` and `state`.
void AddRaftCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CMD_REPAIR_RAFT_COMMANDS_H_
