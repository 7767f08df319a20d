#include "jaco/sim/cluster/kv/key_workload.h"
