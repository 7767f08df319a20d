// Returns Nomad's routes for the Raft members and the leader.

#ifndef JACO_CLUSTER_HTTP_RAFT_ROUTES_H_
#define JACO_CLUSTER_HTTP_RAFT_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList RaftRoutes();

}  // namespace jaco::net

#endif  // JACO_CLUSTER_HTTP_RAFT_ROUTES_H_
