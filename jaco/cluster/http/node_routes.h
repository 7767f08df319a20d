// Returns the routes for adding, listing and removing servers.

#ifndef JACO_CLUSTER_HTTP_NODE_ROUTES_H_
#define JACO_CLUSTER_HTTP_NODE_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList NodeRoutes();

}  // namespace jaco::net

#endif  // JACO_CLUSTER_HTTP_NODE_ROUTES_H_
