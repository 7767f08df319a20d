#ifndef JACO_RESOURCES_OVERVIEW_OVERVIEW_ROUTES_H_
#define JACO_RESOURCES_OVERVIEW_OVERVIEW_ROUTES_H_

#include "jaco/net/sansio/route.h"

namespace jaco::net {

// GET /v1/cluster/overview.
RouteList OverviewRoutes();

}  // namespace jaco::net

#endif  // JACO_RESOURCES_OVERVIEW_OVERVIEW_ROUTES_H_
