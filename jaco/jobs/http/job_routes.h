// HTTP routes for jobs, allocations, evaluations and nodes.

#ifndef JACO_JOBS_HTTP_JOB_ROUTES_H_
#define JACO_JOBS_HTTP_JOB_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

// Returns the routes of Nomad's API.
net::RouteList JobRoutes();
// Returns POST /v1/agent/call, which agents use to call servers.
net::RouteList AgentCallRoutes();

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_JOB_ROUTES_H_
