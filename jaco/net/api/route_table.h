// Finds the route of a request, and tells what the HTTP layer must know about
// the request before a handler runs.

#ifndef JACO_NET_API_ROUTE_TABLE_H_
#define JACO_NET_API_ROUTE_TABLE_H_

#include <map>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/net/api/route.h"

namespace jaco::net {

// The longest time that a response may wait for a change.
inline constexpr Duration kRouteWaitMax = Seconds(600);

// Returns the part of a target before its query.
absl::string_view PathOf(absl::string_view target);

// Returns the end of a route's path: "/plan" for "/v1/job/{id...}/plan".
absl::string_view PathSuffix(const Route& route);

// Returns true for a blocking query and for an agent's long poll.
bool RequestsWait(absl::string_view target);

struct RouteMatch {
  const PathFamily* family = &kJacoPaths;  // The family of the path.
  const Route* route = nullptr;  // Null if the path or the method is unknown.
  const Route* other = nullptr;  // A route of the path with another method.
  // The methods that the path supports. Empty if the path is unknown.
  std::string allow;
  int wrong_method = 405;
  // These are true if any method of the path has the trait of the same name.
  bool before_cluster = false;
  bool archive = false;
  bool has_value = false;
};

// An immutable set of routes. Thread-safe.
class RouteTable {
 public:
  // No two of `lists` may have a path in common. The routes must outlive the
  // table.
  explicit RouteTable(std::vector<RouteList> lists);

  // Returns `*table`, or a table without routes if `table` is null.
  static const RouteTable& OrEmpty(const RouteTable* table);

  const std::vector<RouteList>& lists() const { return lists_; }

  // Finds the route of a request. A literal path hides paths with a {name},
  // except for their DELETE. Among paths with a {name}, those with the longest
  // text after the name win.
  RouteMatch Match(absl::string_view method, absl::string_view target) const;

  // Returns true if the response may wait for a change.
  bool MayWait(absl::string_view method, absl::string_view target) const;

  // Returns true if the request waits for an election to finish.
  bool WaitsForLeader(absl::string_view method, absl::string_view target) const;

  // Returns true if this server responds from its own state without contacting
  // another one. The request's token may then be checked against that state
  // too.
  bool IsLocalRead(absl::string_view method, absl::string_view target) const;

  // Returns true if the request needs no token, even if the path does not
  // support its method. `member` is true if this server belongs to a cluster.
  bool IsForAnybody(absl::string_view method, absl::string_view target,
                    bool member) const;

  // Returns permission_denied if `caller` may not send this request. Returns OK
  // for an unknown path or method, so that every caller gets the same error.
  absl::Status CheckRequest(absl::string_view method, absl::string_view target,
                            const server::Caller& caller) const;

  // Returns `status` as an error response in the format of the target's API.
  // `method` decides where two APIs share a path.
  HttpResponse FormatRouteError(absl::string_view target,
                                const ClientTraits& asker,
                                const absl::Status& status,
                                absl::string_view method = "") const;

 private:
  // The path of a route, split at its {name}.
  struct Pattern {
    Pattern(const Route* of, const PathFamily* in);
    bool Matches(absl::string_view path) const;

    const Route* route;
    const PathFamily* family;
    absl::string_view before;  // The text before the name, or the whole path.
    absl::string_view behind;  // The text after the name.
    bool named;
    bool many;  // The name stands for any number of segments.
  };
  using Patterns = absl::InlinedVector<const Pattern*, 8>;

  // Returns the patterns that win for `path`, in the order of the lists.
  Patterns PatternsOf(absl::string_view path) const;

  std::vector<RouteList> lists_;
  // The patterns, by the first two segments of their paths.
  std::map<absl::string_view, std::vector<Pattern>> by_stem_;
};

}  // namespace jaco::net

#endif  // JACO_NET_API_ROUTE_TABLE_H_
