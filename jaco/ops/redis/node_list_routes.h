// The one path that Redis Enterprise's API and Nomad's API have in common.

#ifndef JACO_OPS_REDIS_NODE_LIST_ROUTES_H_
#define JACO_OPS_REDIS_NODE_LIST_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

// Returns GET /v1/nodes, which belongs to both Redis Enterprise's API and
// Nomad's.
RouteList NodeListRoutes();

}  // namespace jaco::net

#endif  // JACO_OPS_REDIS_NODE_LIST_ROUTES_H_
