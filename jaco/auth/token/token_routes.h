// Returns the routes for operator tokens.

#ifndef JACO_AUTH_TOKEN_TOKEN_ROUTES_H_
#define JACO_AUTH_TOKEN_TOKEN_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList TokenRoutes();

}  // namespace jaco::net

#endif  // JACO_AUTH_TOKEN_TOKEN_ROUTES_H_
