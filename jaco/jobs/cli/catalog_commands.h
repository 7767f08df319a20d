#ifndef JACO_JOBS_CLI_CATALOG_COMMANDS_H_
#define JACO_JOBS_CLI_CATALOG_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the commands `service list` and `service info`.
void AddCatalogCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_JOBS_CLI_CATALOG_COMMANDS_H_
