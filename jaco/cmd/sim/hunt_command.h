#ifndef JACO_CMD_SIM_HUNT_COMMAND_H_
#define JACO_CMD_SIM_HUNT_COMMAND_H_

#include <memory>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {

// The `hunt` command, which runs many seeds to find failures.
std::unique_ptr<Command> MakeHuntCommand(const Program& program);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_HUNT_COMMAND_H_
