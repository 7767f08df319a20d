// The public path of jaco/sim/cluster/world/world.h.

#ifndef JACO_SIM_WORLD_H_
#define JACO_SIM_WORLD_H_

#include "jaco/sim/cluster/world/world.h"  // IWYU pragma: export

#endif  // JACO_SIM_WORLD_H_
