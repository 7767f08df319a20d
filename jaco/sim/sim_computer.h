// The path that earlier releases used for jaco/sim/env/sim_computer.h.

#ifndef JACO_SIM_SIM_COMPUTER_H_
#define JACO_SIM_SIM_COMPUTER_H_

#include "jaco/sim/env/sim_computer.h"  // IWYU pragma: export

#endif  // JACO_SIM_SIM_COMPUTER_H_
