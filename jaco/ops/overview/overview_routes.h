#ifndef JACO_OPS_OVERVIEW_OVERVIEW_ROUTES_H_
#define JACO_OPS_OVERVIEW_OVERVIEW_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

// Returns the route for GET /v1/cluster/overview and GET /v1/jobs/health.
RouteList OverviewRoutes();

}  // namespace jaco::net

#endif  // JACO_OPS_OVERVIEW_OVERVIEW_ROUTES_H_
