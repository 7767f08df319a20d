#include "jaco/kv/mvcc/machine.h"
#include "jaco/sim/world.h"
