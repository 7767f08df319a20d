#ifndef JACO_CMD_SIM_HISTORY_COMMAND_H_
#define JACO_CMD_SIM_HISTORY_COMMAND_H_

#include <memory>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {

// The `check-history` command, which checks a history recorded by clients of
// real servers.
std::unique_ptr<Command> MakeHistoryCommand();

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_HISTORY_COMMAND_H_
