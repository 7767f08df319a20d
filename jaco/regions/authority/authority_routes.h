// The state of the copy from the authoritative region, and the operator's
// decisions about it:
//
//   GET  /v1/federation/sync              {"state", "reason", "held", ...}
//   POST /v1/federation/sync/accept       {"plan"}, which is optional
//   POST /v1/federation/sync/keep-tokens
//
// All three respond alike. sync_status.h lists the states.

#ifndef JACO_JACO_REGIONS_AUTHORITY_AUTHORITY_ROUTES_H_
#define JACO_JACO_REGIONS_AUTHORITY_AUTHORITY_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::regions {

net::RouteList AuthorityRoutes();

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_AUTHORITY_ROUTES_H_
