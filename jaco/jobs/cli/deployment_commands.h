#ifndef JACO_JOBS_CLI_DEPLOYMENT_COMMANDS_H_
#define JACO_JOBS_CLI_DEPLOYMENT_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds `job promote` and the `deployment` commands: list, status, promote,
// pause, resume, fail and health.
void AddDeploymentCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_DEPLOYMENT_COMMANDS_H_
