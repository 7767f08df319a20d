// The routes with which other systems verify workload identities.

#ifndef JACO_VARIABLES_IDENTITY_ROUTES_H_
#define JACO_VARIABLES_IDENTITY_ROUTES_H_

#include "absl/types/span.h"
#include "jaco/net/api/route.h"

namespace jaco::net {

absl::Span<const Route> IdentityRoutes();

}  // namespace jaco::net

#endif  // JACO_VARIABLES_IDENTITY_ROUTES_H_
