// The commands `alloc fs` and `job inspect`.

#ifndef JACO_JOBS_CLI_INSPECT_COMMANDS_H_
#define JACO_JOBS_CLI_INSPECT_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::jobs::cli {

void AddInspectCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_INSPECT_COMMANDS_H_
