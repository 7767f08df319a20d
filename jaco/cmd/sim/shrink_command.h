#ifndef JACO_CMD_SIM_SHRINK_COMMAND_H_
#define JACO_CMD_SIM_SHRINK_COMMAND_H_

#include <memory>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {

// The `shrink` command, which finds the simplest scenario with the same
// failure.
std::unique_ptr<Command> MakeShrinkCommand(const Program& program);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_SHRINK_COMMAND_H_
