#ifndef JACO_RESOURCES_EVENT_EVENT_ROUTES_H_
#define JACO_RESOURCES_EVENT_EVENT_ROUTES_H_

#include "jaco/net/sansio/route.h"

namespace jaco::net {

// Nomad's stream of events.
RouteList EventRoutes();

}  // namespace jaco::net

#endif  // JACO_RESOURCES_EVENT_EVENT_ROUTES_H_
