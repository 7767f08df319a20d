// Serves a request that another region has forwarded. It gets the same
// authentication, throttling and limits as one on a connection. Internal to
// HttpService.

#ifndef JACO_JACO_NET_HTTP1_FORWARDED_CALL_H_
#define JACO_JACO_NET_HTTP1_FORWARDED_CALL_H_

#include <memory>

#include "jaco/env/event_loop.h"
#include "jaco/env/reactor.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/http1/http_session.h"
#include "jaco/net/http1/region_gateway.h"

namespace jaco::net {

struct ForwardedCall {
  std::shared_ptr<const ForwardedRequest> request;
  HttpAuthenticate authenticate;
  env::Task authenticated;  // Runs if the request has a valid token.
  HttpReply reply;
};

// Starts `call`. Its callbacks may run before this function returns. `reactor`
// and `owner` must outlive the handle.
RequestHandle StartForwardedCall(ForwardedCall call, env::Reactor* reactor,
                                 HttpSessionOwner* owner);

}  // namespace jaco::net

#endif  // JACO_JACO_NET_HTTP1_FORWARDED_CALL_H_
