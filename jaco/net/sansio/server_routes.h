// All paths that a server answers, and what the table of them says of a
// request before anybody has handled it.

#ifndef JACO_NET_SANSIO_SERVER_ROUTES_H_
#define JACO_NET_SANSIO_SERVER_ROUTES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/net/sansio/route.h"

namespace jaco::net {

// The lists of all resources. No two of them have a path in common.
const std::vector<RouteList>& ServerRoutes();

// The part of a target before its query.
absl::string_view PathOf(absl::string_view target);

struct RouteMatch {
  const PathFamily* family = &kJacoPaths;  // of the path
  const Route* route = nullptr;            // null: no such path, or method
  const Route* other = nullptr;            // one of another method
  std::string allow;  // the methods that the path takes; empty: no such path
  bool before_cluster = false;  // of some method of the path
  int wrong_method = 405;
  bool archive = false;    // of some method of the path
  bool has_value = false;  // likewise
};
// A path without a name hides those with one, but for their DELETE. Among paths
// with a name, those with the most text behind it count.
RouteMatch MatchRoute(absl::string_view method, absl::string_view target);

// The end of a route's path, as "/plan" of "/v1/job/{id...}/plan".
absl::string_view TextBehindName(const Route& route);

// Whether the answer to a request may wait for a change, for so long at most.
inline constexpr Duration kRouteWaitMax = Seconds(600);
bool MayWait(absl::string_view method, absl::string_view target);

// Whether the client wants to wait: by a blocking query, or as an agent.
bool IsMeantToWait(absl::string_view target);

// Whether a request waits for the end of an election, as those of jobs do.
bool WaitsForLeader(absl::string_view method, absl::string_view target);

// Whether a request is answered from what this server knows, without asking
// anybody: then its token may be judged by that, too.
bool IsLocalRead(absl::string_view method, absl::string_view target);

// Whether requests for `target` may carry, and their answers be, whole
// archives: larger, and for longer, than anything else.
bool IsArchiveTarget(absl::string_view target);

// Whether requests for `target` may have a value of the key store.
bool IsValueTarget(absl::string_view target);

// Whether a request needs no token; `member`: this server is one of a cluster.
// Also said of methods that an open path does not take: the answer is for
// everybody.
bool IsForAnybody(absl::string_view method, absl::string_view target,
                  bool member);

// permission_denied when `caller` may not do this. Paths and methods that there
// are not are for everybody to be told so.
absl::Status CheckRequest(absl::string_view method, absl::string_view target,
                          const server::Caller& caller);

// An error in the words of the target's path. The method decides where two APIs
// share a path.
HttpResponse WordedError(absl::string_view target, const Asker& asker,
                         const absl::Status& status,
                         absl::string_view method = "");

}  // namespace jaco::net

#endif  // JACO_NET_SANSIO_SERVER_ROUTES_H_
