#include "jaco/compose/cli/route_changes.h"

#include <compare>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jaco::compose::cli {
namespace {

struct RoutedPath {
  std::string domain;
  std::string path;
  std::string match;
  bool is_open = false;  // True if it lets everyone through to a service.

  auto operator<=>(const RoutedPath&) const = default;
  std::string name() const { return domain + path; }
};

using RoutedPaths = std::set<RoutedPath>;

RoutedPaths RoutedPathsOf(const cmd::Json& job) {
  RoutedPaths paths;
  for (const cmd::Json& group : job["TaskGroups"].Items()) {
    for (const cmd::Json& route : group["Routes"].Items()) {
      paths.insert({route["Domain"].Text(), route["Path"].Text(),
                    route["Match"].Text(),
                    route["BasicAuth"].IsNull() && route["Allow"].IsNull() &&
                        route["Redirect"].IsNull()});
    }
  }
  return paths;
}

// Returns the first route for the same domain and path, or else the next one.
RoutedPaths::const_iterator FirstFrom(const RoutedPaths& paths,
                                      const RoutedPath& route) {
  return paths.lower_bound({.domain = route.domain, .path = route.path});
}

bool HasPathOf(const RoutedPaths& paths, const RoutedPath& route) {
  const auto found = FirstFrom(paths, route);
  return found != paths.end() && found->domain == route.domain &&
         found->path == route.path;
}

}  // namespace

std::string DescribeWithheldRoute(const ComposedJob& composed,
                                  const cmd::Json& was,
                                  const cmd::Json& wanted) {
  const auto kept = RoutedPathsOf(wanted);
  for (const RoutedPath& route : RoutedPathsOf(was)) {
    const auto reason = composed.withheld_domains.find(route.domain);
    if (reason == composed.withheld_domains.end() || HasPathOf(kept, route))
      continue;
    return absl::StrCat("these files would stop serving ", route.name(), ": ",
                        reason->second,
                        "; to keep the route, declare it in jaco.yaml; to drop "
                        "it, set traefik.enable=false or remove VIRTUAL_HOST");
  }
  return "";
}

std::vector<std::string> DescribeOpenedRoutes(const ComposedJob& composed,
                                              const cmd::Json& was,
                                              const cmd::Json& wanted) {
  const auto before = RoutedPathsOf(was);
  const auto after = RoutedPathsOf(wanted);
  std::set<std::string> opened;
  for (const RoutedPath& route : after) {
    if (!route.is_open || !composed.label_domains.contains(route.domain))
      continue;
    if (!before.contains(route)) opened.insert(route.name());
    if (route.match == "exact") continue;
    // An open route gets the requests of a removed one for a longer path.
    for (auto old = FirstFrom(before, route);
         old != before.end() && old->domain == route.domain &&
         old->path.starts_with(route.path);
         ++old) {
      if (!old->is_open && !HasPathOf(after, *old)) opened.insert(old->name());
    }
  }
  if (opened.empty()) return {};
  return {absl::StrCat(
      "labels or VIRTUAL_HOST make ", absl::StrJoin(opened, ", "),
      " reachable without a password or an address list; if a former proxy "
      "kept clients out, declare the route and its guards in jaco.yaml")};
}

}  // namespace jaco::compose::cli
