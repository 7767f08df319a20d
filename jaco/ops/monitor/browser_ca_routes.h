#ifndef JACO_OPS_MONITOR_BROWSER_CA_ROUTES_H_
#define JACO_OPS_MONITOR_BROWSER_CA_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

// Returns the route for GET /v1/cluster/browser-ca.
RouteList BrowserCaRoutes();

}  // namespace jaco::net

#endif  // JACO_OPS_MONITOR_BROWSER_CA_ROUTES_H_
