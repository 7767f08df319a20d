// Returns the routes by which servers without a cluster discover each other.

#ifndef JACO_CLUSTER_FORMATION_FORMATION_ROUTES_H_
#define JACO_CLUSTER_FORMATION_FORMATION_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList FormationRoutes();

}  // namespace jaco::net

#endif  // JACO_CLUSTER_FORMATION_FORMATION_ROUTES_H_
