// The commands that back up, move and recover volumes.

#ifndef JACO_JOBS_CLI_VOLUMES_COPY_COMMANDS_H_
#define JACO_JOBS_CLI_VOLUMES_COPY_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// These need the group `volume`.
void AddCopyCommands(cmd::CommandLine& line);
void AddRepositoryCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_VOLUMES_COPY_COMMANDS_H_
