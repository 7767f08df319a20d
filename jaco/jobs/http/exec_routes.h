// Nomad's routes for running commands and actions in tasks.

#ifndef JACO_JOBS_HTTP_EXEC_ROUTES_H_
#define JACO_JOBS_HTTP_EXEC_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList ExecRoutes();

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_EXEC_ROUTES_H_
