// The commands for namespaces and node pools.

#ifndef JACO_JOBS_CLI_NAMESPACE_COMMANDS_H_
#define JACO_JOBS_CLI_NAMESPACE_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds `list`, `apply` and `delete` for both.
void AddNamespaceCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_NAMESPACE_COMMANDS_H_
