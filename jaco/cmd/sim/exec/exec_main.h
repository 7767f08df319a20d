// Adds `--exec` to a simulator's command line.

#ifndef JACO_CMD_SIM_EXEC_EXEC_MAIN_H_
#define JACO_CMD_SIM_EXEC_EXEC_MAIN_H_

#include <memory>
#include <vector>

#include "jaco/cmd/sim/command.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

// Like `Main`, but simulates the user's server instead of `subject` if the
// arguments contain `--exec`, before or after the command.
int MainWithExec(int argc, char** argv, const Subject& subject,
                 std::vector<std::unique_ptr<Command>> more);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_EXEC_MAIN_H_
