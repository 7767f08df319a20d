#include "jaco/kv/store/store.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/world.h"
