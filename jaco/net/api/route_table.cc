#include "jaco/net/api/route_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/check.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/query.h"

namespace jaco::net {
namespace {

// Returns the first two segments of `path`, which never contain a {name}.
// All paths of the web UI have the same stem.
absl::string_view StemOf(absl::string_view path) {
  if (absl::StartsWith(path, "/ui/")) return "/ui/";
  const size_t second = path.find('/', 1);
  return second == path.npos ? path
                             : path.substr(0, path.find('/', second + 1));
}

bool ReadsHere(ReadFrom from, absl::string_view target) {
  if (from != ReadFrom::kLeaderUnlessStale) {
    return from == ReadFrom::kThisServer;
  }
  const auto query = Query::Of(target);
  return query.ok() && query->Flag("stale").value_or(false);
}

}  // namespace

absl::string_view PathOf(absl::string_view target) {
  return target.substr(0, target.find('?'));
}

RouteTable::Pattern::Pattern(const Route* of, const PathFamily* in)
    : route(of), family(in) {
  const size_t name = route->path.find('{');
  named = name != route->path.npos;
  before = route->path.substr(0, name);
  if (named) behind = PathSuffix(*route);
  many = absl::StrContains(route->path, "...}");
}

bool RouteTable::Pattern::Matches(absl::string_view path) const {
  if (!named) return path == before;
  if (!absl::ConsumePrefix(&path, before)) return false;
  if (!absl::ConsumeSuffix(&path, behind)) return false;
  return many || (!path.empty() && !absl::StrContains(path, '/'));
}

RouteTable::RouteTable(std::vector<RouteList> lists)
    : lists_(std::move(lists)) {
  for (const RouteList& list : lists_) {
    JACO_CHECK(list.family != nullptr);
    for (const Route& route : list.routes) {
      const absl::string_view stem = StemOf(route.path);
      JACO_CHECK_MSG(!absl::StrContains(stem, '{'), "route ", route.path);
      by_stem_[stem].emplace_back(&route, list.family);
    }
  }
}

const RouteTable& RouteTable::OrEmpty(const RouteTable* table) {
  static const auto& empty = *new RouteTable(std::vector<RouteList>());
  return table == nullptr ? empty : *table;
}

RouteTable::Patterns RouteTable::PatternsOf(absl::string_view path) const {
  Patterns found;
  const auto stem = by_stem_.find(StemOf(path));
  if (stem == by_stem_.end()) return found;
  size_t behind_max = 0;
  bool literal = false;
  for (const Pattern& pattern : stem->second) {
    if (!pattern.Matches(path)) continue;
    found.push_back(&pattern);
    behind_max = std::max(behind_max, pattern.behind.size());
    literal |= !pattern.named;
  }
  // A node called "join" must still be deletable, despite the literal path.
  const auto yields = [&](const Pattern* pattern) {
    if (!literal) return pattern->behind.size() < behind_max;
    return pattern->named && pattern->route->method != "DELETE";
  };
  found.erase(std::remove_if(found.begin(), found.end(), yields), found.end());
  return found;
}

RouteMatch RouteTable::Match(absl::string_view method,
                             absl::string_view target) const {
  // HEAD is served as GET; the connection omits the body.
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

absl::string_view PathSuffix(const Route& route) {
  const size_t end = route.path.find('}');
  return end == route.path.npos ? "" : route.path.substr(end + 1);
}

bool RouteTable::MayWait(absl::string_view method,
                         absl::string_view target) const {
  const Route* const route = Match(method, target).route;
  return route != nullptr && route->traits.waits;
}

bool RequestsWait(absl::string_view target) {
  return absl::StrContains(target, "index=") ||
         PathOf(target) == "/v1/agent/call";
}

bool RouteTable::WaitsForLeader(absl::string_view method,
                                absl::string_view target) const {
  return Match(method, target).family->waits_for_leader;
}

bool RouteTable::IsLocalRead(absl::string_view method,
                             absl::string_view target) const {
  const Route* const route = Match(method, target).route;
  return route != nullptr && ReadsHere(route->from, target);
}

bool RouteTable::IsForAnybody(absl::string_view method,
                              absl::string_view target, bool member) const {
  const RouteMatch match = Match(method, target);
  const Route* const route = match.route != nullptr ? match.route : match.other;
  if (route == nullptr) return false;
  return route->access == Access::kAnybody ||
         (route->access == Access::kAnybodyUntilMember && !member);
}

absl::Status RouteTable::CheckRequest(absl::string_view method,
                                      absl::string_view target,
                                      const server::Caller& caller) const {
  const Route* const route = Match(method, target).route;
  return route == nullptr ? absl::OkStatus()
                          : CheckAccess(route->access,
                                        CallerOfRequest(caller, route, target));
}

HttpResponse RouteTable::FormatRouteError(absl::string_view target,
                                          const ClientTraits& asker,
                                          const absl::Status& status,
                                          absl::string_view method) const {
  return Match(method, target).family->error(status, asker);
}

}  // namespace jaco::net
