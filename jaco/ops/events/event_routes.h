#ifndef JACO_OPS_EVENTS_EVENT_ROUTES_H_
#define JACO_OPS_EVENTS_EVENT_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

// Returns the route for Nomad's event stream.
RouteList EventRoutes();

}  // namespace jaco::net

#endif  // JACO_OPS_EVENTS_EVENT_ROUTES_H_
