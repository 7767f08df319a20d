#ifndef JACO_AUTH_ACL_ACL_ROUTES_H_
#define JACO_AUTH_ACL_ACL_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

// Returns Nomad's routes for tokens and policies.
RouteList AclRoutes();

}  // namespace jaco::net

#endif  // JACO_AUTH_ACL_ACL_ROUTES_H_
