// Nomad's routes for running commands and actions in tasks.

#ifndef JACO_JOBS_HTTP_EXEC_ROUTES_H_
#define JACO_JOBS_HTTP_EXEC_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

net::RouteList ExecRoutes();

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_EXEC_ROUTES_H_
