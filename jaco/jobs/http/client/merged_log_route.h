// Serves GET /v1/client/fs/logs/ID?type=merged, which returns one page of a
// task's stdout and stderr with their times.

#ifndef JACO_JOBS_HTTP_CLIENT_MERGED_LOG_ROUTE_H_
#define JACO_JOBS_HTTP_CLIENT_MERGED_LOG_ROUTE_H_

#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

// Fails with config_mismatch if the node's agent is too old.
void ServeMergedLog(net::RouteCall call);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_CLIENT_MERGED_LOG_ROUTE_H_
