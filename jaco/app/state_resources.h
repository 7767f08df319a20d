// The list of all features that have replicated state.

#ifndef JACO_APP_STATE_RESOURCES_H_
#define JACO_APP_STATE_RESOURCES_H_

#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/resource.h"

namespace jaco::fsm {

// Returns the resources of a server's state machine. Their order is part of the
// format: a new cluster creates its first rows in this order.
ResourceList StateResources();

// Returns an empty state machine with all of StateResources().
ClusterState NewClusterState(StateLimits limits = {});

}  // namespace jaco::fsm

#endif  // JACO_APP_STATE_RESOURCES_H_
