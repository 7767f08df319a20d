// The public path of jaco/sim/cluster/run/simulation.h.

#ifndef JACO_SIM_SIMULATION_H_
#define JACO_SIM_SIMULATION_H_

#include "jaco/sim/cluster/run/simulation.h"  // IWYU pragma: export

#endif  // JACO_SIM_SIMULATION_H_
