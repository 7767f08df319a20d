// testdata/routes/routes.txt lists every path, who may call it and where it
// reads from, so that changes show up in review. tools/rewrite-golden sets
// JACO_REWRITE_ROUTES to the file to rewrite.

#include "jaco/app/server_routes.h"

#include <cstdlib>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"

namespace jaco::net {
namespace {

constexpr char kGolden[] = "testdata/routes/routes.txt";

std::string Table() {
  std::set<std::string> lines;
  for (const RouteList& list : ServerRoutes().lists()) {
    for (const Route& route : list.routes) {
      lines.insert(absl::StrFormat(
          "%-40s %-6s  %-20s  %-19s  %s%s\n", route.path, route.method,
          AccessName(route.access), ReadFromName(route.from), list.family->name,
          route.traits.before_cluster ? "  also without a cluster" : ""));
    }
  }
  std::string table =
      absl::StrFormat("%-40s %-6s  %-20s  %-19s  %s\n", "# path", "",
                      "who may call", "read from", "API");
  for (const std::string& line : lines) absl::StrAppend(&table, line);
  return table;
}

std::string ReadFile(const char* path) {
  std::ifstream file(path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

TEST(ServerRoutesTest, TheTableIsThatOfTheGoldenFile) {
  const std::string table = Table();
  if (const char* path = std::getenv("JACO_REWRITE_ROUTES")) {
    std::ofstream(path) << table;
    return;
  }
  EXPECT_EQ(table, ReadFile(kGolden))
      << "If this is who may call what, run tools/rewrite-golden.";
}

TEST(ServerRoutesTest, RoutesAreUnique) {
  std::map<std::string, const PathFamily*> families;
  std::set<std::pair<std::string, std::string>> routes;
  for (const RouteList& list : ServerRoutes().lists()) {
    for (const Route& route : list.routes) {
      const std::string path(route.path);
      EXPECT_EQ(families.emplace(path, list.family).first->second, list.family)
          << path;
      EXPECT_TRUE(routes.emplace(path, std::string(route.method)).second)
          << path;
      // Reads must declare where they read from, and writes must not. Only the
      // etcd API uses POST for reads.
      if (absl::StartsWith(path, "/v1/etcd/")) continue;
      EXPECT_EQ(route.from == ReadFrom::kNothing, route.method != "GET")
          << path;
    }
  }
}

struct Credential {
  const char* name;
  server::Caller caller;
  std::set<Access> allowed;
};

TEST(ServerRoutesTest, EnforcesAccessLevels) {
  const Credential credentials[] = {
      {"this host",
       server::Caller::Local(),
       {Access::kAnybody, Access::kAnybodyUntilMember, Access::kOperator,
        Access::kPrivileged, Access::kThisHost}},
      {"an operator",
       {.identity = "ops"},
       {Access::kAnybody, Access::kAnybodyUntilMember, Access::kOperator}},
      {"a privileged operator",
       {.identity = "ops", .privileged = true},
       {Access::kAnybody, Access::kAnybodyUntilMember, Access::kOperator,
        Access::kPrivileged}},
      {"a join token",
       {.identity = "join_token:1", .join_token_hash = "h"},
       {Access::kAnybody, Access::kJoinToken}},
      {"the bootstrap key",
       {.identity = "bootstrap_key", .bootstrap_peer = true},
       {Access::kAnybody, Access::kBootstrapKey}},
      // Callers are anonymous only on routes that currently need no token.
      {"nobody in particular",
       {.identity = "anonymous", .anonymous = true},
       {Access::kAnybody, Access::kAnybodyUntilMember}}};
  for (const Credential& credential : credentials) {
    for (const Access access :
         {Access::kAnybody, Access::kAnybodyUntilMember, Access::kOperator,
          Access::kPrivileged, Access::kThisHost, Access::kJoinToken,
          Access::kBootstrapKey}) {
      const absl::Status status = CheckAccess(access, credential.caller);
      EXPECT_EQ(status.ok(), credential.allowed.count(access) > 0)
          << credential.name << " on what is for " << AccessName(access);
      if (!status.ok()) {
        EXPECT_EQ(CodeOf(status), ErrorCode::kPermissionDenied);
      }
    }
  }
}

TEST(ServerRoutesTest, RequestsThatNeedNoToken) {
  for (const bool member : {false, true}) {
    EXPECT_TRUE(ServerRoutes().IsForAnybody("HEAD", "/v1/health?x", member));
    EXPECT_TRUE(
        ServerRoutes().IsForAnybody("POST", "/v1/server/prove", member));
    EXPECT_FALSE(ServerRoutes().IsForAnybody("GET", "/v1/tokens", member));
    EXPECT_FALSE(ServerRoutes().IsForAnybody("GET", "/v1/nothing", member));
    EXPECT_EQ(ServerRoutes().IsForAnybody("GET", "/v1/bootstrap", member),
              !member);
    EXPECT_EQ(ServerRoutes().IsForAnybody("POST", "/v1/bootstrap/join_cluster",
                                          member),
              !member);
    // Any client may learn that the method is wrong on this path.
    EXPECT_EQ(ServerRoutes().IsForAnybody("GET", "/v1/bootstrap/join_cluster",
                                          member),
              !member);
  }
}

TEST(ServerRoutesTest, PathsWithAName) {
  const auto found = [](absl::string_view method, absl::string_view target) {
    const Route* route = ServerRoutes().Match(method, target).route;
    return route == nullptr ? "" : std::string(route->path);
  };
  EXPECT_EQ(found("DELETE", "/v1/node/join"), "/v1/node/{name}");
  EXPECT_EQ(found("POST", "/v1/node/join"), "/v1/node/join");
  EXPECT_EQ(found("DELETE", "/v1/node/"), "");
  EXPECT_EQ(found("DELETE", "/v1/node/a/b"), "");
  EXPECT_EQ(found("DELETE", "/v1/node/a?b/c"), "/v1/node/{name}");
  EXPECT_EQ(found("POST", "/v1/bootstrap/validate/create_cluster"),
            "/v1/bootstrap/{action...}");
  EXPECT_EQ(found("POST", "/v1/bootstraps"), "");
  EXPECT_EQ(found("GET", "/v1/node/join"), "");
  EXPECT_EQ(found("GET", "/v1/node/pools"), "/v1/node/pools");
  EXPECT_EQ(found("DELETE", "/v1/node/pools"), "/v1/node/{name}");
  // The path's suffix is matched before the id, which may contain slashes.
  EXPECT_EQ(found("GET", "/v1/job/a/b"), "/v1/job/{id...}");
  EXPECT_EQ(found("GET", "/v1/job/plan"), "/v1/job/{id...}");
  EXPECT_EQ(found("GET", "/v1/job/a%2Fplan"), "/v1/job/{id...}");
  EXPECT_EQ(found("PUT", "/v1/job/a/b/plan"), "/v1/job/{id...}/plan");
  EXPECT_EQ(found("DELETE", "/v1/job/a/plan"), "");
}

TEST(ServerRoutesTest, MethodSelectsErrorFormatOnSharedPaths) {
  const absl::Status unknown = MakeError(ErrorCode::kTokenInvalid, "no");
  EXPECT_EQ(ServerRoutes()
                .FormatRouteError("/v1/node/a", {}, unknown, "DELETE")
                .status,
            401);
  EXPECT_EQ(
      ServerRoutes().FormatRouteError("/v1/node/a", {}, unknown, "GET").status,
      403);
  EXPECT_EQ(ServerRoutes()
                .FormatRouteError("/v1/nodes", {.of_nomad = true}, unknown)
                .status,
            401);
}

}  // namespace
}  // namespace jaco::net
