#ifndef JACO_CMD_SIM_RUN_COMMAND_H_
#define JACO_CMD_SIM_RUN_COMMAND_H_

#include <memory>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {

// The `run` command, which runs one scenario and optionally prints its trace.
std::unique_ptr<Command> MakeRunCommand(const Program& program);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUN_COMMAND_H_
