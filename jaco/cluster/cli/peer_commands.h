// The commands `jaco operator raft remove-peer` and `transfer-leadership`.

#ifndef JACO_CLUSTER_CLI_PEER_COMMANDS_H_
#define JACO_CLUSTER_CLI_PEER_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands. The group "operator raft" must already exist.
void AddPeerCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_PEER_COMMANDS_H_
