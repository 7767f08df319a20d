#ifndef JACO_RESOURCES_JOB_CATALOG_COMMANDS_H_
#define JACO_RESOURCES_JOB_CATALOG_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// service list, info.
void AddCatalogCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_CATALOG_COMMANDS_H_
