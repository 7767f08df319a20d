#ifndef JACO_CMD_SIM_BISECT_COMMAND_H_
#define JACO_CMD_SIM_BISECT_COMMAND_H_

#include <memory>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {

// The `bisect` command. It finds the kinds of events and the options that a
// violation needs, or tests whether this build has the violation.
std::unique_ptr<Command> MakeBisectCommand(const Program& program);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_BISECT_COMMAND_H_
