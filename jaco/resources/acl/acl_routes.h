#ifndef JACO_RESOURCES_ACL_ACL_ROUTES_H_
#define JACO_RESOURCES_ACL_ACL_ROUTES_H_

#include "jaco/net/sansio/route.h"

namespace jaco::net {

// Nomad's paths for tokens and policies.
RouteList AclRoutes();

}  // namespace jaco::net

#endif  // JACO_RESOURCES_ACL_ACL_ROUTES_H_
