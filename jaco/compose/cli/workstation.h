// Gives the compose loader access to the user's files and variables.

#ifndef JACO_COMPOSE_CLI_WORKSTATION_H_
#define JACO_COMPOSE_CLI_WORKSTATION_H_

#include "jaco/cli/cli_world.h"
#include "jaco/compose/loader/options.h"

namespace jaco::compose::cli {

// Returns a workstation that reads each file only once, so that a project on
// standard input or in a pipe can be loaded several times.
Workstation WorkstationOf(const cmd::CliWorld& world);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_WORKSTATION_H_
