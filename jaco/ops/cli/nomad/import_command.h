// The command `jaco job import`.

#ifndef JACO_OPS_CLI_NOMAD_IMPORT_COMMAND_H_
#define JACO_OPS_CLI_NOMAD_IMPORT_COMMAND_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd::nomad {

// The group "job" must already exist.
void AddImportCommand(CommandLine& line);

}  // namespace jaco::cmd::nomad

#endif  // JACO_OPS_CLI_NOMAD_IMPORT_COMMAND_H_
