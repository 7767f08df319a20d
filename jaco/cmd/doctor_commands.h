#ifndef JACO_CMD_DOCTOR_COMMANDS_H_
#define JACO_CMD_DOCTOR_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// `jaco doctor`.
void AddDoctorCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DOCTOR_COMMANDS_H_
