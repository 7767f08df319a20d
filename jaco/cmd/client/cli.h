#ifndef JACO_CMD_CLIENT_CLI_H_
#define JACO_CMD_CLIENT_CLI_H_

#include <string>
#include <vector>

#include "jaco/cli/cli_world.h"

namespace jaco::cmd {

// Runs `jaco` with `arguments` (without the program's name). Returns the exit
// code: 0, or 1 for any error.
int RunCli(std::vector<std::string> arguments, const CliWorld& world);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CLIENT_CLI_H_
