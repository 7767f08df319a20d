#ifndef JACO_JOBS_CLI_DRAIN_COMMANDS_H_
#define JACO_JOBS_CLI_DRAIN_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `node drain`, `node eligibility` and `node purge`.
void AddDrainCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_DRAIN_COMMANDS_H_
