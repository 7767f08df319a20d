#ifndef JACO_CMD_SIM_EXPLAIN_COMMAND_H_
#define JACO_CMD_SIM_EXPLAIN_COMMAND_H_

#include <memory>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {

// The `explain` command, which shows the state of all nodes at one event.
std::unique_ptr<Command> MakeExplainCommand(const Program& program);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXPLAIN_COMMAND_H_
