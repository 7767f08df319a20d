// Returns the routes for metrics.

#ifndef JACO_OPS_MONITOR_METRICS_ROUTES_H_
#define JACO_OPS_MONITOR_METRICS_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList MetricsRoutes();

}  // namespace jaco::net

#endif  // JACO_OPS_MONITOR_METRICS_ROUTES_H_
