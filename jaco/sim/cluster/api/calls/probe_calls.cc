#include "jaco/sim/cluster/api/calls/probe_calls.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/route_rules.h"

namespace jaco::sim::api {
namespace {

struct BadRequest {
  absl::string_view route;
  absl::string_view argument;
  absl::string_view query;
  absl::string_view body = {};
  int status = 400;
};

constexpr BadRequest kBadRequests[] = {
    {"GET /v1/jobs", "", "index=x"},
    {"GET /v1/jobs", "", "wait=5"},
    {"GET /v1/jobs", "", "stale=x"},
    {"GET /v1/jobs", "", "per_page=-1"},
    {"GET /v1/jobs", "", "reverse=x"},
    {"GET /v1/jobs", "", "filter=x"},
    {"GET /v1/jobs", "", "namespace=x.y"},
    {"GET /v1/job/{}", "a%1Fb", ""},
    {"GET /v1/allocations", "", "filter=x"},
    {"GET /v1/job/{}", "%zz", ""},
    {"GET /v1/job/{}/versions", "x", "diff_version=x"},
    {"GET /v1/service/{}", "x", "choose=1"},
    {"GET /v1/service/{}", "x", "filter=x"},
    {"GET /v1/health/service/{}", "x", "near=x"},
    {"GET /v1/client/fs/logs/{}", "x", "task=t&type=stdout", "", 404},
    {"GET /v1/client/fs/logs/{}", "x", "task=t&type=x"},
    {"GET /v1/client/fs/logs/{}", "x", "task=t&type=stdout&origin=x"},
    {"GET /v1/client/fs/logs/{}", "x", "task=t&type=stdout&offset=-1"},
    {"GET /v1/job/{}/submission", "x", "version=x"},
    {"GET /v1/job/{}/allocations", "x", "all=x"},
    {"GET /v1/allocations", "", "task_states=x"},
    {"GET /v1/service/{}", "x", "passing=x"},
    {"GET /v1/event/stream", "", "index=x"},
    {"GET /v1/event/stream", "", "topic=x"},
    {"GET /v1/audit", "", "limit=0"},
    {"GET /v1/audit", "", "limit=1001"},
    {"GET /v1/audit", "", "type=x"},
    {"GET /v1/audit", "", "since=x"},
    {"GET /v1/agent/monitor", "", "limit=1001"},
    {"GET /v1/agent/monitor", "", "log_level=x"},
    {"GET /v1/agent/monitor", "", "node_id=a&server_id=b"},
    {"PUT /v1/agent/force-leave", "", "node=x&prune=x"},
    {"PUT /v1/operator/raft/transfer-leadership", "", "id=x"},
    {"PUT /v1/operator/raft/transfer-leadership", "", "address=x"},
    {"PUT /v1/operator/autopilot/configuration", "", "cas=x",
     R"({"LastContactThreshold":"1s"})"},
    {"PUT /v1/operator/autopilot/configuration", "", "",
     R"({"enableRedundancyZones":true})"},
    {"PUT /v1/agent/force-leave", "", "node=missing.global", "", 200},
    {"PUT /v1/agent/join", "", "address=:x"},
    {"PUT /v1/operator/raft/transfer-leadership", "", "id=999"},
    {"PUT /v1/operator/raft/transfer-leadership", "", "id=998&id=999"},
    {"PUT /v1/operator/keyring/rotate", "", "publish_time=1"},
    {"POST /v1/token", "", "", "[]"},
    {"POST /v1/token", "", "", "{}"},
    {"POST /v1/token", "", "", R"({"identity":1})"},
    {"POST /v1/token", "", "", R"({"identity":"acl x"})"},
    {"POST /v1/token", "", "", R"({"identity":"aclx","x":1})"},
    {"POST /v1/token", "", "", R"({"identity":"aclx","roles":["x"]})"},
    {"POST /v1/token", "", "",
     R"({"identity":"aclx","roles":[1],"agent":1,"replaces":""})"},
    {"POST /v1/token", "", "",
     R"({"identity":"aclx","roles":["operator","jobs"]})"},
    {"POST /v1/token", "", "",
     R"({"identity":"aclx","roles":["operator","read-only"]})"},
    {"POST /v1/token", "", "",
     R"({"identity":"aclx","roles":["agent","jobs"]})"},
    {"POST /v1/token", "", "", R"({"identity":"aclx","expires_at":"x"})"},
    {"POST /v1/token/{}/rotate", "aclx", "", R"({"grace":"x"})"},
    {"POST /v1/token/{}/rotate", "aclx", "", R"({"expires_at":"x"})"},
    {"POST /v1/token/{}/rotate", "aclx", "", "{}", 404},
    {"PUT /v1/acl/token", "", "", R"({"Type":"x"})"},
    {"PUT /v1/acl/token", "", "", R"({"Type":"client"})"},
    {"PUT /v1/acl/token", "", "",
     R"({"Type":1,"Global":1,"ExpirationTTL":"x"})"},
    {"PUT /v1/acl/token", "", "", R"({"Type":"management","Policies":["a"]})"},
    {"PUT /v1/acl/token", "", "",
     R"({"Type":"management","Roles":[{"Name":"a"}]})"},
    {"PUT /v1/acl/token", "", "", R"({"Type":"management","SecretID":"a"})"},
    {"PUT /v1/acl/token", "", "",
     R"({"Type":"management","ExpirationTTL":"-1s"})"},
    {"PUT /v1/acl/token", "", "",
     R"({"Type":"management","ExpirationTime":"x"})"},
    {"PUT /v1/acl/token/{}", "a", "",
     R"({"Type":"management","AccessorID":"b"})"},
    {"PUT /v1/acl/bootstrap", "", "", R"({"BootstrapSecret":"x"})"},
    {"PUT /v1/acl/policy/{}", "aclx", "",
     R"({"Name":"acly","Rules":"node {}"})"},
    {"PUT /v1/acl/policy/{}", "anonymous", "",
     R"({"Name":"anonymous","Rules":"node {}"})"},
    {"PUT /v1/acl/policy/{}", "aclx", "",
     R"({"Name":"aclx","Rules":"node {}","JobACL":{"JobID":"a"}})"},
    {"DELETE /v1/acl/policy/{}", "a.b", ""},
    {"PUT /v1/user/{}", "aclx", "", R"({"password":""})"},
    {"GET /v1/var/{}", "", ""},
    {"PUT /v1/var/{}", "api/x", "cas=x"},
    {"PUT /v1/var/{}", "api/x", "lock-acquire&lock-renew"},
    {"PUT /v1/var/{}", "api/x", "lock-acquire&cas=0"},
};

// For these, a server first checks that the caller may write the path.
constexpr BadRequest kBadVariables[] = {
    {"PUT /v1/var/{}", "api/x", "", R"({"Items":{}})"},
    {"PUT /v1/var/{}", "api/x", "", R"({"Items":{"a":1}})"},
    {"PUT /v1/var/{}", "api/x.y", "", R"({"Items":{"a":"b"}})"},
    {"PUT /v1/var/{}", "nomad/x", "", R"({"Items":{"a":"b"}})"},
    {"PUT /v1/var/{}", "api/x", "", R"({"Items":{"a":"b"},"Namespace":"x.y"})"},
    {"PUT /v1/var/{}", "api/x", "lock-acquire", R"({"Lock":{"TTL":"9999ms"}})"},
    {"PUT /v1/var/{}", "api/x", "lock-acquire",
     R"({"Lock":{"LockDelay":"25h"}})"},
    {"PUT /v1/var/{}", "api/x", "lock-renew", "{}"},
    {"PUT /v1/var/{}", "api/x", "lock-release", "{}"},
    {"PUT /v1/var/{}", "api/x", "lock-acquire", R"({"Lock":{"TTL":"86401s"}})"},
    {"PUT /v1/var/{}", "api/x", "lock-acquire", R"({"Lock":{"LockDelay":-1}})"},
    {"PUT /v1/var/{}", "nomad", "lock-acquire", "{}"},
    {"PUT /v1/var/{}", "nomad/jobsx", "", R"({"Items":{"a":"b"}})"},
    {"PUT /v1/var/{}", "nomad/job-templates", "", R"({"Items":{"a":"b"}})"},
    {"PUT /v1/var/{}", "api/x", "lock-release",
     R"({"Lock":{"ID":"a"},"Items":{"a":"b"}})"},
};

CallPlan PlanOf(const BadRequest& bad) {
  CallPlan plan(bad.route, bad.argument);
  if (!bad.query.empty()) absl::StrAppend(&plan.request.target, "?", bad.query);
  plan.request.body = std::string(bad.body);
  plan.invariant = "api_errors";
  plan.Expect(bad.status);
  return plan;
}

CallPlan BadVariable(Prng& prng) {
  BadRequest bad = Pick(prng, kBadVariables);
  std::string text;
  const uint64_t limit = prng.Below(16);
  if (limit == 0) {
    text =
        absl::StrCat(R"({"Items":{"a":")", std::string(64 << 10, 'x'), "\"}}");
    bad = {bad.route, "api/x", "", text};
  } else if (limit == 1) {
    text = "api/" + std::string(125, 'x');
    bad = {bad.route, text, "", R"({"Items":{"a":"b"}})"};
  }
  CallPlan plan = PlanOf(bad);
  plan.model = [path =
                    std::string(bad.argument)](const View& view) -> Expected {
    return {view.caller.MayUse("write", path) ? 400 : 403};
  };
  return plan;
}

CallPlan BadPolicy(Prng& prng) {
  const std::string rules = OneOf(
      prng,
      {"", "nodes {}", "node = 1", "node { x = 1 }", R"(node { policy = "x" })",
       R"(operator { capabilities = "deny" })", R"(namespace "a" { x = 1 })",
       R"(namespace "a" { capabilities = ["x"] })",
       "namespace \"a\" {\nvariables {\npath \"/a\" {}\n}\n}"});
  return PlanOf(
      {"PUT /v1/acl/policy/{}", "aclx", "",
       json::serialize(json::object{{"Name", "aclx"}, {"Rules", rules}})});
}

CallPlan WrongMethodOrPath(Prng& prng) {
  const RouteRule rule = Pick(prng, AllRouteRules());
  CallPlan plan = PlanOf({rule.route, "x", "", "", 405});
  plan.misses_route = true;
  plan.request.method = "PATCH";
  if (prng.Chance(1, 4)) {
    plan.request.target.insert(0, "/v0");
    plan.Expect(404, JacoError(404, "not_found").body);
  } else if (absl::StartsWith(rule.path(), "/v1/var/")) {
    plan.Expect(400);
  } else if (absl::StrContains(rule.path(), "/autopilot/") ||
             absl::EndsWith(rule.path(), "/raft/peer")) {
    plan.Expect(404);
  }
  return plan;
}

// Prefers routes that the caller's policies name, even in blocks that do not
// apply, because mistakes in precedence show only there.
RouteRule DrawRouteFor(const Principal& caller, Prng& prng) {
  std::vector<RouteRule> named;
  if (prng.Chance(1, 2)) {
    for (const auto& [distance, block] : caller.namespaces) {
      for (const std::string& word : block->capabilities) {
        const auto rules = AllRouteRules();
        const auto* const rule = std::ranges::find(
            rules, absl::string_view(word), &RouteRule::access);
        if (rule != rules.end()) named.push_back(*rule);
      }
    }
  }
  return named.empty() ? Pick(prng, AllRouteRules()) : Pick(prng, named);
}

// Only the capabilities of namespaces have a dash in their names.
bool IsNamespaced(const RouteRule& rule) {
  return absl::StrContains(rule.access, '-') && rule.probe_query.empty();
}

Expected UiFile(const View& view) {
  const Exchange& exchange = view.exchange;
  const std::string& path = exchange.plan.request.target;
  const char* type = path.ends_with(".js") ? "text/javascript" : "text/html";
  if (path.ends_with(".css")) type = "text/css";
  const bool right = exchange.Header("content-type").starts_with(type) &&
                     !exchange.Header("content-security-policy").empty();
  return {.problem =
              right ? "" : "the content type or security policy is wrong"};
}

}  // namespace

CallPlan DrawProbe(const Principal& caller, bool unprivileged, bool with_sizes,
                   Prng& prng) {
  RouteRule rule = DrawRouteFor(caller, prng);
  while ((rule.probe_status == 0 && !unprivileged) ||
         (!with_sizes && (absl::EndsWith(rule.route, "/metrics") ||
                          absl::EndsWith(rule.route, "/overview")))) {
    rule = Pick(prng, AllRouteRules());
  }
  const bool has_body = rule.method() == "PUT" || rule.method() == "POST";
  CallPlan plan = PlanOf({rule.route, "missing", rule.probe_query,
                          has_body ? "{" : "", rule.probe_status});
  if (rule.route == "DELETE /v1/job/{}" && plan.DrawFlag("purge", prng)) {
    plan.model = [](const View& view) -> Expected {
      return {view.caller.Has("purge-job") ? 400 : 403};
    };
  } else if (rule.route == "GET /v1/agent/health") {
    plan.AddQuery("type", "client");
    plan.model = [](const View& view) -> Expected {
      const bool ok = view.exchange.response.status == 200;
      return {ok ? 200 : 500,
              json::object{{"client", json::object{{"ok", ok}}}}};
    };
  } else if (rule.route == "GET /v1/operator/autopilot/health") {
    plan.model = [](const View& view) -> Expected {
      const bool healthy = view.exchange.response.status == 200;
      return {healthy ? 200 : 429, json::object{{"Healthy", healthy}}};
    };
  } else if (rule.route == "PUT /v1/operator/autopilot/configuration") {
    plan.AddQuery("cas", UINT32_MAX);
    plan.request.body = R"({"LastContactThreshold":1000000000})";
    plan.Expect(200, false);
  } else if (rule.route == "GET /v1/namespace/{}" ||
             rule.route == "GET /v1/node/pool/{}") {
    if (prng.Chance(1, 2)) return plan;
    plan = CallPlan(rule.route, "default");
    plan.Expect(200, json::object{{"Name", "default"}});
  } else if (absl::StartsWith(rule.path(), "/ui/")) {
    // With GET, an edit of the web UI would change how many bytes a run sends.
    plan.request.method = "HEAD";
    plan.model = UiFile;
  } else if (IsNamespaced(rule) && prng.Chance(1, 2)) {
    // These namespaces do not exist, but policies name them.
    plan.name_space = OneOf(prng, {"def", "box", "dot"});
    plan.AddQuery("namespace", plan.name_space);
  }
  return plan;
}

CallPlan DrawBadRequest(Prng& prng) {
  switch (prng.Below(8)) {
    case 0:
      return BadVariable(prng);
    case 1:
      return BadPolicy(prng);
    case 2:
      return WrongMethodOrPath(prng);
    default:
      return PlanOf(Pick(prng, kBadRequests));
  }
}

CallPlan DrawDoomedWrite(Prng& prng) {
  if (prng.Chance(1, 4)) {
    const std::string path = OneOf(prng, {"nomad/jobs", "nomad/jobs/a/b",
                                          "nomad/job-templates/a", "nomads"});
    CallPlan plan =
        PlanOf({"PUT /v1/var/{}", path, "cas=1", R"({"Items":{"a":"b"}})"});
    plan.model = [path](const View& view) -> Expected {
      return {view.caller.MayUse("write", path) ? 409 : 403};
    };
    return plan;
  }
  const std::string user = OneOf(prng, {"", "", "", "app"});
  const std::string function =
      OneOf(prng, {"key", "keyExists", "ls", "tree", "service", "env"});
  const std::string driver = OneOf(prng, {"exec", "exec", "raw_exec"});
  const std::string task = absl::StrCat(
      R"({"Driver":")", driver, R"(","Config":{"command":"work"},"Name":)");
  const std::string body = absl::StrCat(
      R"({"EnforceIndex":true,"JobModifyIndex":1,"Job":{"ID":"doomed",)",
      R"("TaskGroups":[{"Name":"g","Tasks":[)", task, R"("a"},)", task,
      R"("b","User":")", user,
      R"(","Templates":[{"DestPath":"local/a","EmbeddedTmpl":)",
      R"("{{ if 1 }}{{ else }}{{ )", function, R"( `a` }}{{ end }}"}]}]}]}})");
  CallPlan plan = PlanOf({"PUT /v1/jobs", "", "", body});
  plan.invariant = "api_access";
  plan.model = [user, driver,
                reads_keys = function != "service" &&
                             function != "env"](const View& view) -> Expected {
    const Principal& caller = view.caller;
    const bool denied =
        (!user.empty() && !caller.privileged) ||
        (driver == "raw_exec" && !caller.Has("alloc-node-exec")) ||
        (reads_keys && !caller.is_operator &&
         !caller.roles.contains("keys:root"));
    return {denied ? 403 : 500};
  };
  return plan;
}

CallPlan ReadMissingKey() {
  CallPlan plan("POST /v1/etcd/kv/range");
  plan.request.body =
      absl::StrCat(R"({"key":")", absl::Base64Escape("api-missing"), "\"}");
  plan.model = [](const View& view) -> Expected {
    if (!view.caller.is_operator && !view.caller.roles.contains("keys:root"))
      return Denied(*view.exchange.plan.rule);
    return {200, Closed(json::object{{"header", json::object()}})};
  };
  return plan;
}

}  // namespace jaco::sim::api
