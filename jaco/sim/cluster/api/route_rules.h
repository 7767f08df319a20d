// What the manual says about each route. This table is deliberately separate
// from the servers' route table, so that a mistake in either one shows.

#ifndef JACO_SIM_CLUSTER_API_ROUTE_RULES_H_
#define JACO_SIM_CLUSTER_API_ROUTE_RULES_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/sim/cluster/api/access_model.h"

namespace jaco::sim::api {

struct RouteRule {
  enum Trait : uint32_t {
    kJaco = 1 << 0,       // Errors have jaco's format rather than Nomad's.
    kRedis = 1 << 1,      // Errors have Redis Enterprise's format.
    kLocalRead = 1 << 2,  // The server responds from its own state.
    kReadOnly = 1 << 3,   // Read-only tokens may call it, though it is no GET.
    kPutOnly = 1 << 4,    // POST is not an alias of PUT.
  };

  absl::string_view method() const { return route.substr(0, route.find(' ')); }
  absl::string_view path() const { return route.substr(route.find(' ') + 1); }
  bool Is(uint32_t any_of) const { return (traits & any_of) != 0; }
  bool AcceptsPost() const { return method() == "PUT" && !Is(kPutOnly); }
  // Returns true if a caller with a valid token may use the route.
  bool Allows(const Principal& principal) const;

  absl::string_view route;  // For example "GET /v1/job/{}/summary".
  // A capability, or one of anybody, token, operator, privileged, socket,
  // agent, keys and server.
  absl::string_view access;
  // The status of a probe by an authorized caller. A probe changes nothing,
  // because it names a missing object and its body is malformed. 0 means that
  // even such a request would have an effect.
  int probe_status = 200;
  uint32_t traits = 0;
  absl::string_view probe_query = {};
};

absl::Span<const RouteRule> AllRouteRules();
// Requires that `route` is in the table.
const RouteRule& RouteRuleOf(absl::string_view route);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_ROUTE_RULES_H_
