#include "jaco/net/sansio/server_routes.h"

#include <algorithm>
#include <map>

#include "absl/container/inlined_vector.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/net/sansio/agent_routes.h"
#include "jaco/net/sansio/bootstrap_routes.h"
#include "jaco/net/sansio/cluster_routes.h"
#include "jaco/net/sansio/formation_routes.h"
#include "jaco/net/sansio/metrics_routes.h"
#include "jaco/net/sansio/query.h"
#include "jaco/net/sansio/raft_routes.h"
#include "jaco/resources/backup/backup_routes.h"
#include "jaco/resources/job/job_routes.h"
#include "jaco/resources/route_resources.h"

namespace jaco::net {
namespace {

// The path of a route, taken apart.
struct Pattern {
  Pattern(const Route* of, const PathFamily* in) : route(of), family(in) {
    const size_t name = route->path.find('{');
    named = name != route->path.npos;
    before = route->path.substr(0, name);
    if (named) behind = TextBehindName(*route);
    many = absl::StrContains(route->path, "...}");
  }

  bool Matches(absl::string_view path) const {
    if (!named) return path == before;
    if (!absl::ConsumePrefix(&path, before)) return false;
    if (!absl::ConsumeSuffix(&path, behind)) return false;
    return many || (!path.empty() && !absl::StrContains(path, '/'));
  }

  const Route* route;
  const PathFamily* family;
  absl::string_view before;  // the name, or the whole path
  absl::string_view behind;
  bool named;
  bool many;  // the name stands for any number of segments
};

// The first two segments, in which no route has a name.
absl::string_view StemOf(absl::string_view path) {
  const size_t second = path.find('/', 1);
  return second == path.npos ? path
                             : path.substr(0, path.find('/', second + 1));
}

using Patterns = absl::InlinedVector<const Pattern*, 8>;

// The patterns that count for `path`, in the order of the lists.
Patterns PatternsOf(absl::string_view path) {
  static const auto& by_stem = *[] {
    auto* all = new std::map<absl::string_view, std::vector<Pattern>>;
    for (const RouteList& list : ServerRoutes()) {
      for (const Route& route : list.routes) {
        (*all)[StemOf(route.path)].emplace_back(&route, list.family);
      }
    }
    return all;
  }();
  Patterns found;
  const auto stem = by_stem.find(StemOf(path));
  if (stem == by_stem.end()) return found;
  size_t behind_max = 0;
  bool literal = false;
  for (const Pattern& pattern : stem->second) {
    if (!pattern.Matches(path)) continue;
    found.push_back(&pattern);
    behind_max = std::max(behind_max, pattern.behind.size());
    literal |= !pattern.named;
  }
  // A node that is named "join" can be deleted all the same.
  const auto yields = [&](const Pattern* pattern) {
    if (!literal) return pattern->behind.size() < behind_max;
    return pattern->named && pattern->route->method != "DELETE";
  };
  found.erase(std::remove_if(found.begin(), found.end(), yields), found.end());
  return found;
}

bool ReadsHere(ReadFrom from, absl::string_view target) {
  if (from != ReadFrom::kLeaderUnlessStale) {
    return from == ReadFrom::kThisServer;
  }
  const auto query = Query::Of(target);
  return query.ok() && query->Flag("stale").value_or(false);
}

}  // namespace

const std::vector<RouteList>& ServerRoutes() {
  static const auto& lists = *[] {
    auto* all = new std::vector<RouteList>{
        ClusterRoutes(), SnapshotRoutes(),  FormationRoutes(),
        AgentRoutes(),   RaftRoutes(),      BootstrapRoutes(),
        MetricsRoutes(), AgentCallRoutes(), NodeListRoutes()};
    for (const RouteList& list : ResourceRoutes()) all->push_back(list);
    return all;
  }();
  return lists;
}

absl::string_view PathOf(absl::string_view target) {
  return target.substr(0, target.find('?'));
}

RouteMatch MatchRoute(absl::string_view method, absl::string_view target) {
  // The connection leaves out the body.
  if (method == "HEAD") method = "GET";
  RouteMatch match;
  for (const Pattern* pattern : PatternsOf(PathOf(target))) {
    const Route& route = *pattern->route;
    if (route.method == method || match.allow.empty()) {
      match.family = pattern->family;
    }
    (route.method == method ? match.route : match.other) = &route;
    absl::StrAppend(&match.allow, match.allow.empty() ? "" : ", ", route.method,
                    route.method == "GET" ? ", HEAD" : "");
    match.before_cluster |= route.traits.before_cluster;
    match.archive |= route.traits.archive;
    match.has_value |= route.traits.has_value;
    match.wrong_method = route.traits.wrong_method;
  }
  return match;
}

absl::string_view TextBehindName(const Route& route) {
  const size_t end = route.path.find('}');
  return end == route.path.npos ? "" : route.path.substr(end + 1);
}

bool MayWait(absl::string_view method, absl::string_view target) {
  const Route* const route = MatchRoute(method, target).route;
  return route != nullptr && route->traits.waits;
}

bool IsMeantToWait(absl::string_view target) {
  return absl::StrContains(target, "index=") ||
         PathOf(target) == "/v1/agent/call";
}

bool WaitsForLeader(absl::string_view method, absl::string_view target) {
  return MatchRoute(method, target).family == JobRoutes().family;
}

bool IsLocalRead(absl::string_view method, absl::string_view target) {
  const Route* const route = MatchRoute(method, target).route;
  return route != nullptr && ReadsHere(route->from, target);
}

bool IsArchiveTarget(absl::string_view target) {
  return MatchRoute("", target).archive;
}

bool IsValueTarget(absl::string_view target) {
  return MatchRoute("", target).has_value;
}

bool IsForAnybody(absl::string_view method, absl::string_view target,
                  bool member) {
  const RouteMatch match = MatchRoute(method, target);
  const Route* const route = match.route != nullptr ? match.route : match.other;
  if (route == nullptr) return false;
  return route->access == Access::kAnybody ||
         (route->access == Access::kAnybodyUntilMember && !member);
}

absl::Status CheckRequest(absl::string_view method, absl::string_view target,
                          const server::Caller& caller) {
  const Route* const route = MatchRoute(method, target).route;
  return route == nullptr ? absl::OkStatus()
                          : CheckAccess(route->access, caller);
}

HttpResponse WordedError(absl::string_view target, const Asker& asker,
                         const absl::Status& status, absl::string_view method) {
  return MatchRoute(method, target).family->error(status, asker);
}

}  // namespace jaco::net
