// The routes under /v1/federation.

#ifndef JACO_JACO_REGIONS_FEDERATION_ROUTES_H_
#define JACO_JACO_REGIONS_FEDERATION_ROUTES_H_

#include "absl/strings/string_view.h"
#include "jaco/net/api/route.h"

namespace jaco::regions {

// The links pass the calls of other regions to the server as POST requests. The
// name of the call follows this prefix.
inline constexpr absl::string_view kRegionCallPath = "/v1/federation/call/";

net::RouteList FederationRoutes();

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_FEDERATION_ROUTES_H_
