#ifndef JACO_JOBS_CLI_INGRESS_COMMANDS_H_
#define JACO_JOBS_CLI_INGRESS_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds `ingress status` and the commands for certificates.
void AddIngressCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_INGRESS_COMMANDS_H_
