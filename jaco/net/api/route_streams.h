// Ends a streaming response when the token that opened it is no longer valid.

#ifndef JACO_NET_API_ROUTE_STREAMS_H_
#define JACO_NET_API_ROUTE_STREAMS_H_

#include "jaco/net/api/route.h"
#include "jaco/server/api.h"
#include "jaco/server/request_gate.h"

namespace jaco::net {

// Returns OK if the credential of `caller` is still valid and still has
// `access` to the caller's namespace and job (see server::InJob). Fails if an
// operator's token has become a limited one.
absl::Status RecheckAccess(const server::RequestGate& gate,
                           const server::Caller& caller, Access access);

// Returns a wrapper of `reply` that authorizes the caller again before each
// chunk of a streaming response. `route` may be null. `gate` must outlive the
// stream.
HttpReply ReauthorizeStreams(const server::RequestGate& gate,
                             const server::Caller& caller, const Route* route,
                             HttpReply reply);
HttpReply ReauthorizeStreams(const server::RequestGate& gate,
                             const server::Caller& caller, Access access,
                             HttpReply reply);

}  // namespace jaco::net

#endif  // JACO_NET_API_ROUTE_STREAMS_H_
