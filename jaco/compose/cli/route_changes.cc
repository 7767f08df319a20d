#include "jaco/compose/cli/route_changes.h"

#include <compare>
#include <cstddef>
#include <map>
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

bool HasPathOf(const RoutedPaths& paths, const RoutedPath& route) {
  const auto found =
      paths.lower_bound({.domain = route.domain, .path = route.path});
  return found != paths.end() && found->domain == route.domain &&
         found->path == route.path;
}

// Chooses routes as the ingress does: by the longest prefix of the request's
// path, which "?" follows.
class RouteTable {
 public:
  using Prefixes = std::map<std::string, RoutedPath>;

  explicit RouteTable(const RoutedPaths& routes) {
    for (const RoutedPath& route : routes) {
      Prefixes& prefixes = domains_[route.domain];
      if (route.match == "exact") {
        prefixes[RequestFor(route)] = route;
      } else if (route.match == "below") {
        prefixes[route.path + "/"] = route;
      } else if (route.match == "prefix") {
        prefixes[route.path] = route;
      } else {
        prefixes.try_emplace(route.path + "/", route);
        prefixes.try_emplace(RequestFor(route), route);
      }
    }
  }

  static std::string RequestFor(const RoutedPath& route) {
    return route.path.empty() ? "/?" : route.path + "?";
  }

  const std::map<std::string, Prefixes>& domains() const { return domains_; }

  // Returns null if no route serves the request.
  const RoutedPath* Find(const std::string& domain, std::string request) const {
    auto site = domains_.find(domain);
    if (const size_t dot = domain.find('.');
        site == domains_.end() && dot != std::string::npos)
      site = domains_.find("*" + domain.substr(dot));
    if (site == domains_.end()) return nullptr;
    for (;; request.pop_back()) {
      const auto found = site->second.find(request);
      if (found != site->second.end()) return &found->second;
      if (request.empty()) return nullptr;
    }
  }

 private:
  std::map<std::string, Prefixes> domains_;
};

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
  const auto opens = [&](const RoutedPath* route) {
    return route != nullptr && route->is_open &&
           composed.label_domains.contains(route->domain);
  };
  for (const RoutedPath& route : after) {
    if (opens(&route) && !before.contains(route)) opened.insert(route.name());
  }
  // An open route gets the requests that a guarded one no longer takes.
  const RouteTable old_table(before);
  const RouteTable new_table(after);
  for (const auto& [domain, prefixes] : old_table.domains()) {
    for (const auto& [prefix, old] : prefixes) {
      if (old.is_open || !opens(new_table.Find(domain, prefix))) continue;
      opened.insert(opens(new_table.Find(domain, RouteTable::RequestFor(old)))
                        ? old.name()
                        : absl::StrCat(domain, prefix, "*"));
    }
  }
  if (opened.empty()) return {};
  return {absl::StrCat(
      "labels or VIRTUAL_HOST make ", absl::StrJoin(opened, ", "),
      " reachable without a password or an address list; if a former proxy "
      "kept clients out, declare the route and its guards in jaco.yaml")};
}

}  // namespace jaco::compose::cli
