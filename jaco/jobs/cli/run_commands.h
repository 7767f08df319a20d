#ifndef JACO_JOBS_CLI_RUN_COMMANDS_H_
#define JACO_JOBS_CLI_RUN_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds the commands `job run`, `job plan`, `job validate` and `job stop`.
void AddRunCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_RUN_COMMANDS_H_
