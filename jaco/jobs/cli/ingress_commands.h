#ifndef JACO_JOBS_CLI_INGRESS_COMMANDS_H_
#define JACO_JOBS_CLI_INGRESS_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds `ingress status` and the commands for certificates.
void AddIngressCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_INGRESS_COMMANDS_H_
