// Returns the routes of Redis Enterprise's bootstrap API.

#ifndef JACO_OPS_REDIS_BOOTSTRAP_ROUTES_H_
#define JACO_OPS_REDIS_BOOTSTRAP_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList BootstrapRoutes();

}  // namespace jaco::net

#endif  // JACO_OPS_REDIS_BOOTSTRAP_ROUTES_H_
