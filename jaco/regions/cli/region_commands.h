// `jaco region`: joins, lists and removes the regions of a federation.

#ifndef JACO_JACO_REGIONS_CLI_REGION_COMMANDS_H_
#define JACO_JACO_REGIONS_CLI_REGION_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::regions::cli {

void AddRegionCommands(cmd::CommandLine& line);

}  // namespace jaco::regions::cli

#endif  // JACO_JACO_REGIONS_CLI_REGION_COMMANDS_H_
