// The condition that a cluster must reach after the faults have ended.

#ifndef JACO_SIM_CLUSTER_MEMBERS_SETTLED_H_
#define JACO_SIM_CLUSTER_MEMBERS_SETTLED_H_

#include <set>

#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

// Whether all members, except the `lost` servers, follow one leader and have
// applied its whole log, and no membership change is in progress.
bool IsSettled(World& world, const std::set<NodeNumber>& lost);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_MEMBERS_SETTLED_H_
