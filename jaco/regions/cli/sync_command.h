// `jaco region sync`: shows the copy from the authoritative region, and accepts
// the changes that are held.

#ifndef JACO_JACO_REGIONS_CLI_SYNC_COMMAND_H_
#define JACO_JACO_REGIONS_CLI_SYNC_COMMAND_H_

#include "jaco/cli/command_line.h"

namespace jaco::regions::cli {

void AddSyncCommand(cmd::CommandLine& line);

}  // namespace jaco::regions::cli

#endif  // JACO_JACO_REGIONS_CLI_SYNC_COMMAND_H_
