#ifndef JACO_RESOURCES_JOB_DRAIN_COMMANDS_H_
#define JACO_RESOURCES_JOB_DRAIN_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// node drain, eligibility, purge.
void AddDrainCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_DRAIN_COMMANDS_H_
