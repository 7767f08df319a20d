#ifndef JACO_JOBS_CLI_DRAIN_COMMANDS_H_
#define JACO_JOBS_CLI_DRAIN_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds the commands `node drain`, `node eligibility` and `node purge`.
void AddDrainCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_DRAIN_COMMANDS_H_
