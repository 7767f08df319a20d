#ifndef JACO_RESOURCES_JOB_DEPLOYMENT_COMMANDS_H_
#define JACO_RESOURCES_JOB_DEPLOYMENT_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// deployment list, status, promote, pause, resume, fail, health; job promote.
void AddDeploymentCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_DEPLOYMENT_COMMANDS_H_
