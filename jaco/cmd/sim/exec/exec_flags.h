// Adds `--exec` to a simulator's command line.

#ifndef JACO_JACO_CMD_SIM_EXEC_EXEC_FLAGS_H_
#define JACO_JACO_CMD_SIM_EXEC_EXEC_FLAGS_H_

#include "jaco/cmd/sim/subject_flags.h"

namespace jaco::sim {

SubjectFlags ExecFlags();

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_EXEC_EXEC_FLAGS_H_
