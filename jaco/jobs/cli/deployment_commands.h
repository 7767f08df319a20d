#ifndef JACO_JOBS_CLI_DEPLOYMENT_COMMANDS_H_
#define JACO_JOBS_CLI_DEPLOYMENT_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds `job promote` and the `deployment` commands: list, status, promote,
// pause, resume, fail and health.
void AddDeploymentCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_DEPLOYMENT_COMMANDS_H_
