#ifndef JACO_CMD_SIM_TEST_COMMAND_H_
#define JACO_CMD_SIM_TEST_COMMAND_H_

#include <memory>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {

// The `test` command, which runs a range of seeds as a Bazel test and supports
// sharding. `subject` must outlive the command.
std::unique_ptr<Command> MakeTestCommand(const Subject& subject);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_TEST_COMMAND_H_
