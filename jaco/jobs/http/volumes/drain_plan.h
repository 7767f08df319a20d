// Tells operators which data depends on a node.

#ifndef JACO_JOBS_HTTP_VOLUMES_DRAIN_PLAN_H_
#define JACO_JOBS_HTTP_VOLUMES_DRAIN_PLAN_H_

#include <optional>

#include "jaco/jobs/state/job_tables.h"
#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

// Responds with what a drain of the path's node would leave behind or move.
void PlanDrain(net::RouteCall call);

// Returns an event that warns of the data that a completed drain has left on
// the node, or nullopt. The event names no data, so any caller may see it.
std::optional<HostEvent> RemainingDataEvent(const JobTables& tables,
                                            const Host& host);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_VOLUMES_DRAIN_PLAN_H_
