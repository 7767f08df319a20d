// Returns Nomad's routes for autopilot settings and server health.

#ifndef JACO_CLUSTER_HTTP_AUTOPILOT_ROUTES_H_
#define JACO_CLUSTER_HTTP_AUTOPILOT_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList AutopilotRoutes();

}  // namespace jaco::net

#endif  // JACO_CLUSTER_HTTP_AUTOPILOT_ROUTES_H_
