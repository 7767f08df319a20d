// The routes with which a browser signs in and learns its permissions.

#ifndef JACO_AUTH_SESSION_SESSION_ROUTES_H_
#define JACO_AUTH_SESSION_SESSION_ROUTES_H_

#include "absl/types/span.h"
#include "jaco/net/api/route.h"

namespace jaco::net {

absl::Span<const Route> RoutesOfSessions();

}  // namespace jaco::net

#endif  // JACO_AUTH_SESSION_SESSION_ROUTES_H_
