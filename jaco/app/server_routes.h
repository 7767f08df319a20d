// The list of all routes of a server's HTTP API.

#ifndef JACO_APP_SERVER_ROUTES_H_
#define JACO_APP_SERVER_ROUTES_H_

#include "jaco/net/api/route_table.h"

namespace jaco::net {

// Returns the table with the routes of every feature.
const RouteTable& ServerRoutes();

}  // namespace jaco::net

#endif  // JACO_APP_SERVER_ROUTES_H_
