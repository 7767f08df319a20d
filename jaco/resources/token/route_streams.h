// Answers that go on end with the token that asked for them.

#ifndef JACO_RESOURCES_TOKEN_ROUTE_STREAMS_H_
#define JACO_RESOURCES_TOKEN_ROUTE_STREAMS_H_

#include "jaco/net/sansio/route.h"
#include "jaco/server/api.h"

namespace jaco::net {

// The result is `reply`, but a stream in its response judges the caller before
// each piece. `route` may be null; `api` outlives the stream.
HttpReply JudgingStreams(server::Api& api, const server::Caller& caller,
                         const Route* route, HttpReply reply);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_TOKEN_ROUTE_STREAMS_H_
