// The paths of jobs, allocations, evaluations and hosts.

#ifndef JACO_RESOURCES_JOB_JOB_ROUTES_H_
#define JACO_RESOURCES_JOB_JOB_ROUTES_H_

#include "jaco/net/sansio/route.h"

namespace jaco::net {

// Nomad's paths.
RouteList JobRoutes();
// POST /v1/agent/call, by which agents talk to servers.
RouteList AgentCallRoutes();
// GET /v1/nodes, which is both Redis Enterprise's and Nomad's.
RouteList NodeListRoutes();

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_JOB_ROUTES_H_
