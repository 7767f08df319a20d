// Decides which region serves a request.

#ifndef JACO_JACO_NET_API_REGION_ROUTING_H_
#define JACO_JACO_NET_API_REGION_ROUTING_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/api/route.h"
#include "jaco/server/request_gate.h"

namespace jaco::net {

// Returns the region that must serve a request, or an empty string for this
// one. `route` is null if the path or the method is unknown. As in Nomad,
// `?region=` takes precedence over the body's `Region`.
std::string RegionOfRequest(const server::RequestGate& gate, const Route* route,
                            const HttpRequest& request);

// Returns true if a job that is submitted for the region `name` belongs to this
// cluster. Nomad's clients send "global" for a job that names no region.
bool IsRegionOfLocalJob(const server::RequestGate& gate,
                        absl::string_view name);

// Refuses a forwarded request that means the node of the server that the client
// called. Here it would act on the node of whichever server received it.
absl::Status CheckNamesItsNode(const HttpRequest& request);

// Returns `target` with `region` as its only `region` parameter.
std::string WithRegion(absl::string_view target, absl::string_view region);

// Returns the peer_unreachable error for a request that cannot be sent to
// `region`. `why` may be empty.
absl::Status NoPathToRegion(absl::string_view region, absl::string_view why);

// Has the request sent to `region`. A server that cannot forward responds with
// NoPathToRegion instead.
void ForwardTo(absl::string_view region, Answer answer);

}  // namespace jaco::net

#endif  // JACO_JACO_NET_API_REGION_ROUTING_H_
