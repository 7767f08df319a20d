// Nomad's routes for running commands and actions in tasks.

#ifndef JACO_JOBS_HTTP_EXEC_ROUTES_H_
#define JACO_JOBS_HTTP_EXEC_ROUTES_H_

#include <memory>

#include "jaco/jobs/service/exec_service.h"
#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

net::RouteList ExecRoutes();

// Returns the WebSocket of a session. `service` must outlive it.
std::unique_ptr<net::BodyStream> NewExecSocket(ExecService* service,
                                               ExecRequest request);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_EXEC_ROUTES_H_
