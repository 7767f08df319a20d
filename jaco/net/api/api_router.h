#ifndef JACO_NET_API_API_ROUTER_H_
#define JACO_NET_API_API_ROUTER_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/api/log_tail.h"
#include "jaco/net/api/route.h"
#include "jaco/net/api/route_table.h"
#include "jaco/server/api.h"
#include "jaco/server/request_gate.h"

namespace jaco::net {

// The API's paths: (method, target, body, caller) in, one call on a service,
// (status, JSON) out. Knows no socket and keeps nothing between requests, so
// that a fuzzer or a simulated client can drive it.
//
// The route table says who may call a path, in which states of the
// server it answers, and how its errors are worded. Loop thread.
class ApiRouter {
 public:
  // All are borrowed and outlive the router; see RouteContext. `services` must
  // contain a RequestGate.
  ApiRouter(const RouteTable* routes, const server::Services* services,
            LogTail* log = nullptr, MetricsSource* metrics = nullptr,
            server::OperatorCalls* keys = nullptr)
      : routes_(*routes),
        gate_(services->Get<server::RequestGate>()),
        context_{.services = services,
                 .log = log,
                 .metrics = metrics,
                 .keys = keys} {}

  // Answers through `reply` when the API does; never, if that never does.
  void Handle(const HttpRequest& request, const server::Caller& caller,
              HttpReply reply);

  // Whether a request needs no token now.
  bool IsOpen(absl::string_view method, absl::string_view target) const;

  // Returns the region that must serve a request, or an empty string for this
  // one. Handle does not serve such a request, and sets `forward_to`. The
  // result may change from empty to a region once the body has been read.
  std::string DestinationOf(const HttpRequest& request) const;

 private:
  absl::Status CheckInitialized() const;

  const RouteTable& routes_;
  const server::RequestGate& gate_;
  const RouteContext context_;
};

}  // namespace jaco::net

#endif  // JACO_NET_API_API_ROUTER_H_
