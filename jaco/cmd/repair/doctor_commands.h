#ifndef JACO_CMD_REPAIR_DOCTOR_COMMANDS_H_
#define JACO_CMD_REPAIR_DOCTOR_COMMANDS_H_

#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Adds the command `jaco doctor`.
void AddDoctorCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CMD_REPAIR_DOCTOR_COMMANDS_H_
