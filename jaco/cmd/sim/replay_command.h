#ifndef JACO_CMD_SIM_REPLAY_COMMAND_H_
#define JACO_CMD_SIM_REPLAY_COMMAND_H_

#include <memory>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {

// `replay`: the inputs that `jacod --record` has kept, through a server again.
std::unique_ptr<Command> MakeReplayCommand();

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_REPLAY_COMMAND_H_
