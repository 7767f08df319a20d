#ifndef JACO_COMPOSE_HTTP_COMPOSE_ROUTES_H_
#define JACO_COMPOSE_HTTP_COMPOSE_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::compose {

// Returns the route that converts a Compose file to a job for the web UI. The
// conversion sees only the texts in the request, and neither the files nor the
// environment of the server.
net::RouteList ComposeRoutes();

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_HTTP_COMPOSE_ROUTES_H_
