// HTTP routes for jobs, allocations, evaluations and nodes.

#ifndef JACO_JOBS_HTTP_JOB_ROUTES_H_
#define JACO_JOBS_HTTP_JOB_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

// Returns the routes of Nomad's API.
RouteList JobRoutes();
// Returns POST /v1/agent/call, which agents use to call servers.
RouteList AgentCallRoutes();

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_JOB_ROUTES_H_
