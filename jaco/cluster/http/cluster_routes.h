// Returns the routes for cluster initialization, status and CAs.

#ifndef JACO_CLUSTER_HTTP_CLUSTER_ROUTES_H_
#define JACO_CLUSTER_HTTP_CLUSTER_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList ClusterRoutes();

}  // namespace jaco::net

#endif  // JACO_CLUSTER_HTTP_CLUSTER_ROUTES_H_
