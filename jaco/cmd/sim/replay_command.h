#ifndef JACO_CMD_SIM_REPLAY_COMMAND_H_
#define JACO_CMD_SIM_REPLAY_COMMAND_H_

#include <memory>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {

// The `replay` command, which runs a server on the inputs saved by `jacod
// --record`.
std::unique_ptr<Command> MakeReplayCommand();

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_REPLAY_COMMAND_H_
