// The commands for dynamic host volumes and named volumes.

#ifndef JACO_JOBS_CLI_VOLUME_COMMANDS_H_
#define JACO_JOBS_CLI_VOLUME_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds the group `volume`.
void AddVolumeCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_VOLUME_COMMANDS_H_
