// The path that earlier releases used for jaco/sim/workload/operations.h.

#ifndef JACO_SIM_OPERATIONS_H_
#define JACO_SIM_OPERATIONS_H_

#include "jaco/sim/workload/operations.h"  // IWYU pragma: export

#endif  // JACO_SIM_OPERATIONS_H_
