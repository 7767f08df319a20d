// Returns the routes of Nomad's agent API, which describe this server.

#ifndef JACO_OPS_MONITOR_AGENT_ROUTES_H_
#define JACO_OPS_MONITOR_AGENT_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList AgentRoutes();

}  // namespace jaco::net

#endif  // JACO_OPS_MONITOR_AGENT_ROUTES_H_
