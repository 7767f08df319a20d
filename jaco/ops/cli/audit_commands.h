#ifndef JACO_OPS_CLI_AUDIT_COMMANDS_H_
#define JACO_OPS_CLI_AUDIT_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the command `audit`, which shows the history of changes to the cluster.
void AddAuditCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_AUDIT_COMMANDS_H_
