// Returns the routes of the audit log.

#ifndef JACO_OPS_AUDIT_AUDIT_ROUTES_H_
#define JACO_OPS_AUDIT_AUDIT_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

RouteList AuditRoutes();

}  // namespace jaco::net

#endif  // JACO_OPS_AUDIT_AUDIT_ROUTES_H_
