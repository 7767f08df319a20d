// Returns the routes for operators with passwords and for joining by password.

#ifndef JACO_AUTH_USER_USER_ROUTES_H_
#define JACO_AUTH_USER_USER_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList UserRoutes();

}  // namespace jaco::net

#endif  // JACO_AUTH_USER_USER_ROUTES_H_
