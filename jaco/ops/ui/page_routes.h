#ifndef JACO_OPS_UI_PAGE_ROUTES_H_
#define JACO_OPS_UI_PAGE_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

// Returns the routes of the web UI at /ui/. Its files contain no secrets and
// need no token.
RouteList PageRoutes();

}  // namespace jaco::net

#endif  // JACO_OPS_UI_PAGE_ROUTES_H_
