// Adds `--system` to a simulator's command line.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_FLAGS_H_
#define JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_FLAGS_H_

#include "jaco/cmd/sim/subject_flags.h"

namespace jaco::sim {

SubjectFlags SystemFlags();

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_FLAGS_H_
