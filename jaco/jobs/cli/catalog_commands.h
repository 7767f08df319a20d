#ifndef JACO_JOBS_CLI_CATALOG_COMMANDS_H_
#define JACO_JOBS_CLI_CATALOG_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

// Adds the commands `service list` and `service info`.
void AddCatalogCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_CATALOG_COMMANDS_H_
