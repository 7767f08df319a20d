#ifndef JACO_RESOURCES_PAGE_PAGE_ROUTES_H_
#define JACO_RESOURCES_PAGE_PAGE_ROUTES_H_

#include "jaco/net/sansio/route.h"

namespace jaco::net {

// The page of the cluster, at /ui/. Its files have no secret, and need no
// token.
RouteList PageRoutes();

}  // namespace jaco::net

#endif  // JACO_RESOURCES_PAGE_PAGE_ROUTES_H_
