// Tells operators which data depends on a node.

#ifndef JACO_JOBS_HTTP_VOLUMES_DRAIN_PLAN_H_
#define JACO_JOBS_HTTP_VOLUMES_DRAIN_PLAN_H_

#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

// Responds with what a drain of the path's node would leave behind or move.
void PlanDrain(net::RouteCall call);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_VOLUMES_DRAIN_PLAN_H_
