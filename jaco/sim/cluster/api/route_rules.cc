#include "jaco/sim/cluster/api/route_rules.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/sim/cluster/api/access_model.h"

namespace jaco::sim::api {
namespace {

using enum RouteRule::Trait;

constexpr RouteRule kRouteRules[] = {
    // Tokens, users and policies.
    {"POST /v1/token", "operator", 400, kJaco},
    {"GET /v1/tokens", "operator", 200, kJaco},
    {"POST /v1/token/{}/rotate", "operator", 400, kJaco},
    {"DELETE /v1/token/{}", "operator", 404, kJaco},
    {"PUT /v1/user/{}", "privileged", 400, kJaco | kPutOnly},
    {"GET /v1/users", "operator", 200, kJaco},
    {"DELETE /v1/user/{}", "operator", 404, kJaco},
    {"PUT /v1/acl/bootstrap", "anybody", 400, 0, "namespace=x.y"},
    {"PUT /v1/acl/policy/{}", "operator", 400},
    {"GET /v1/acl/policy/{}", "token", 400, 0, "namespace=x.y"},
    {"GET /v1/acl/policies", "token"},
    {"GET /v1/acl/policy/self", "token"},
    {"PUT /v1/acl/token", "operator", 400},
    {"GET /v1/acl/tokens", "operator"},
    {"GET /v1/acl/token/self", "token"},
    {"GET /v1/acl/token/{}", "token", 400, 0, "namespace=x.y"},
    {"PUT /v1/acl/token/{}", "operator", 400},
    {"DELETE /v1/acl/token/{}", "operator", 400},
    {"DELETE /v1/acl/policy/{}", "operator", 400, 0, "namespace=x.y"},
    {"GET /v1/acl/roles", "token"},
    {"PUT /v1/acl/role", "operator", 400},
    {"PUT /v1/acl/role/{}", "operator", 400},
    {"GET /v1/acl/role/{}", "token", 400, 0, "namespace=x.y"},
    {"GET /v1/acl/role/name/{}", "token", 400, 0, "namespace=x.y"},
    {"DELETE /v1/acl/role/{}", "operator", 404},
    {"PUT /v1/acl/token/onetime", "token", 400, kReadOnly, "namespace=x.y"},
    {"PUT /v1/acl/token/onetime/exchange", "anybody", 400},
    {"DELETE /v1/acl/session", "token", 200, kReadOnly},
    {"GET /v1/acl/permissions", "token", 200, kLocalRead},
    // The cluster.
    {"GET /v1/health", "anybody", 200, kJaco | kLocalRead},
    {"GET /v1/version", "token", 200, kJaco | kLocalRead},
    {"GET /v1/cluster/status", "token", 200, kJaco | kLocalRead},
    {"GET /v1/cluster/browser-ca", "token", 200, kJaco | kLocalRead},
    {"GET /v1/cluster/overview", "operator:read", 200, kJaco | kLocalRead},
    {"GET /v1/jobs/health", "token", 200, kJaco},
    {"GET /v1/audit", "operator", 200, kJaco},
    {"GET /metrics", "token", 200, kLocalRead},
    {"GET /v1/metrics", "token", 200, kLocalRead},
    {"POST /v1/cluster/init", "socket", 0, kJaco},
    {"GET /v1/cluster/backup", "privileged", 0, kJaco},
    {"POST /v1/cluster/restore", "socket", 0, kJaco},
    {"GET /v1/operator/snapshot", "privileged", 0},
    {"PUT /v1/operator/snapshot", "privileged", 0},
    {"POST /v1/node/issue-join-token", "privileged", 400, kJaco},
    {"POST /v1/node/join", "socket", 0, kJaco},
    {"DELETE /v1/node/{}", "operator", 400, kJaco, "force=x"},
    {"POST /v1/node/remove", "operator", 400, kJaco},
    {"GET /v1/operator/raft/configuration", "operator:read"},
    {"PUT /v1/operator/raft/transfer-leadership", "operator:write", 400},
    {"DELETE /v1/operator/raft/peer", "operator:write", 400},
    {"GET /v1/operator/autopilot/configuration", "operator:read"},
    {"PUT /v1/operator/autopilot/configuration", "operator:write", 400,
     kPutOnly},
    {"GET /v1/operator/autopilot/health", "operator:read"},
    {"GET /v1/status/leader", "token", 200, kLocalRead},
    {"GET /v1/status/peers", "token", 200, kLocalRead},
    {"GET /v1/regions", "token", 200, kLocalRead},
    {"GET /v1/agent/health", "anybody", 200, kLocalRead},
    {"GET /v1/agent/members", "node:read", 200, kLocalRead},
    {"GET /v1/agent/self", "agent:read", 200, kLocalRead},
    {"GET /v1/agent/monitor", "agent:read", 200, kLocalRead},
    {"PUT /v1/agent/join", "agent:write", 400},
    {"PUT /v1/agent/force-leave", "agent:write", 400},
    {"GET /v1/bootstrap", "operator", 200, kRedis | kLocalRead},
    {"POST /v1/bootstrap/{}", "operator", 404, kRedis},
    {"GET /v1/boostrap", "operator", 200, kRedis | kLocalRead},
    {"POST /v1/boostrap/{}", "operator", 404, kRedis},
    {"GET /v1/cluster", "operator", 200, kRedis | kLocalRead},
    {"GET /v1/cluster/check", "operator", 200, kRedis},
    {"GET /ui/", "anybody", 200, kJaco | kLocalRead},
    {"GET /ui/{}", "anybody", 200, kJaco | kLocalRead},
    {"GET /ui/page.css", "anybody", 200, kJaco | kLocalRead},
    {"GET /ui/page.js", "anybody", 200, kJaco | kLocalRead},
    {"GET /ui", "anybody", 307, kJaco | kLocalRead},
    {"GET /", "anybody", 307, kJaco | kLocalRead},
    {"POST /v1/cluster/rotate-ca", "privileged", 0, kJaco},
    {"POST /v1/cluster/retire-ca", "privileged", 400, kJaco},
    // Keys, variables and events.
    {"POST /v1/etcd/kv/put", "keys", 400, kJaco},
    {"POST /v1/etcd/kv/range", "keys", 400, kJaco | kReadOnly},
    {"POST /v1/etcd/kv/txn", "keys", 400, kJaco | kReadOnly},
    {"POST /v1/etcd/watch", "keys", 200, kJaco | kReadOnly},
    {"POST /v1/etcd/kv/deleterange", "keys", 400, kJaco},
    {"POST /v1/etcd/kv/import", "operator", 400, kJaco},
    {"POST /v1/etcd/kv/import/status", "operator", 200, kJaco},
    {"POST /v1/etcd/kv/import/users", "privileged", 400, kJaco},
    {"POST /v1/etcd/kv/compaction", "operator", 400, kJaco},
    {"POST /v1/etcd/lease/grant", "keys", 400, kJaco},
    {"POST /v1/etcd/lease/keepalive", "keys", 400, kJaco},
    {"POST /v1/etcd/lease/timetolive", "keys", 400, kJaco | kReadOnly},
    {"POST /v1/etcd/lease/leases", "keys", 400, kJaco | kReadOnly},
    {"POST /v1/etcd/lease/revoke", "keys", 400, kJaco},
    {"POST /v1/etcd/maintenance/alarm", "operator", 400, kJaco},
    {"POST /v1/etcd/maintenance/defragment", "operator", 400, kJaco},
    {"POST /v1/etcd/auth/role/add", "operator", 400, kJaco},
    {"POST /v1/etcd/auth/role/grant", "operator", 400, kJaco},
    {"POST /v1/etcd/auth/role/get", "operator", 400, kJaco | kReadOnly},
    {"POST /v1/etcd/auth/role/list", "operator", 400, kJaco | kReadOnly},
    {"POST /v1/etcd/auth/role/revoke", "operator", 400, kJaco},
    {"POST /v1/etcd/auth/role/delete", "operator", 400, kJaco},
    {"PUT /v1/var/{}", "token", 400, 0, "namespace=x.y"},
    {"GET /v1/var/{}", "token", 400, 0, "namespace=x.y"},
    {"GET /v1/vars", "token"},
    {"PUT /v1/operator/keyring/rotate", "operator:write", 400, 0,
     "namespace=x.y"},
    {"GET /v1/operator/keyring/issuer", "operator:read", 200, kLocalRead},
    {"PUT /v1/operator/keyring/issuer", "operator:write", 400},
    {"GET /.well-known/jwks.json", "anybody", 200, kLocalRead},
    {"GET /.well-known/openid-configuration", "anybody", 404, kLocalRead},
    {"GET /v1/operator/keyring/keys", "operator:read"},
    {"DELETE /v1/operator/keyring/key/{}", "operator:write", 404},
    {"DELETE /v1/var/{}", "token", 400, 0, "namespace=x.y"},
    {"GET /v1/event/stream", "token", 400, 0, "namespace=x.y"},
    // Jobs and nodes.
    {"PUT /v1/jobs/parse", "parse-job", 400, kReadOnly},
    {"PUT /v1/compose/parse", "parse-job", 400, kReadOnly},
    {"PUT /v1/validate/job", "read-job", 400, kReadOnly},
    {"PUT /v1/job/{}/plan", "plan-job", 400, kReadOnly},
    {"PUT /v1/jobs", "register-job", 400},
    {"PUT /v1/job/{}", "register-job", 400},
    {"GET /v1/jobs", "list-jobs"},
    {"GET /v1/job/{}", "read-job", 404},
    {"GET /v1/job/{}/summary", "read-job", 404},
    {"GET /v1/job/{}/versions", "read-job", 404},
    {"GET /v1/job/{}/submission", "read-job", 404},
    {"GET /v1/job/{}/allocations", "read-job"},
    {"GET /v1/job/{}/evaluations", "read-job"},
    {"PUT /v1/job/{}/evaluate", "evaluate-job", 400},
    {"GET /v1/evaluations", "read-job"},
    {"GET /v1/evaluation/{}", "read-job", 404},
    {"GET /v1/evaluation/{}/allocations", "read-job"},
    {"GET /v1/allocation/{}", "read-job", 404},
    {"GET /v1/allocations", "read-job"},
    {"GET /v1/client/allocation/{}/exec", "alloc-exec", 400},
    {"GET /v1/job/{}/action", "run-action", 400},
    {"GET /v1/job/{}/actions", "read-job", 404},
    {"GET /v1/client/fs/logs/{}", "read-logs", 400},
    {"GET /v1/client/fs/cat/{}", "read-fs", 404},
    {"GET /v1/client/fs/ls/{}", "read-fs", 404},
    {"GET /v1/client/fs/readat/{}", "read-fs", 404},
    {"GET /v1/client/fs/stat/{}", "read-fs", 404},
    {"GET /v1/client/fs/stream/{}", "read-fs", 404},
    {"GET /v1/client/allocation/{}/stats", "read-usage", 404},
    {"GET /v1/client/allocation/{}/stats/history", "read-usage", 404},
    {"GET /v1/client/stats", "node:read", 400},
    {"GET /v1/client/stats/history", "node:read", 400},
    {"PUT /v1/client/allocation/{}/signal", "alloc-lifecycle", 400},
    {"PUT /v1/client/allocation/{}/restart", "alloc-lifecycle", 400},
    {"GET /v1/allocation/{}/checks", "read-job", 404},
    {"GET /v1/client/allocation/{}/checks", "read-job", 404},
    {"GET /v1/allocation/{}/services", "read-job", 404},
    {"GET /v1/job/{}/services", "read-job", 404},
    {"GET /v1/services", "read-job"},
    {"GET /v1/service/{}", "read-job"},
    {"GET /v1/catalog/services", "read-job"},
    {"GET /v1/health/service/{}", "read-job"},
    {"GET /v1/health/state/{}", "read-job", 400},
    {"GET /v1/deployments", "read-job"},
    {"GET /v1/job/{}/deployments", "read-job"},
    {"GET /v1/job/{}/deployment", "read-job"},
    {"GET /v1/deployment/{}", "read-job", 404},
    {"GET /v1/deployment/allocations/{}", "read-job"},
    {"PUT /v1/deployment/allocation-health/{}", "set-alloc-health-deployment",
     404},
    {"PUT /v1/deployment/pause/{}", "pause-deployment", 404},
    {"PUT /v1/deployment/fail/{}", "fail-deployment", 404},
    {"PUT /v1/deployment/promote/{}", "promote-deployment", 404},
    {"PUT /v1/allocation/{}/stop", "alloc-lifecycle", 404},
    {"PUT /v1/job/{}/stable", "stable-job", 400},
    {"PUT /v1/job/{}/tag", "tag-job-version", 400},
    {"DELETE /v1/job/{}/tag", "tag-job-version", 400},
    {"PUT /v1/job/{}/scale", "scale-job", 400},
    {"GET /v1/job/{}/scale", "read-job-scaling", 404},
    {"PUT /v1/job/{}/revert", "revert-job", 400},
    {"PUT /v1/job/{}/dispatch", "dispatch-job", 400},
    {"PUT /v1/job/{}/periodic/force", "force-periodic-job", 400, 0,
     "namespace=x.y"},
    {"GET /v1/operator/scheduler/configuration", "operator:read"},
    {"PUT /v1/operator/scheduler/configuration", "operator:write", 400},
    {"GET /v1/nodes", "node:read", 200, kRedis | kLocalRead},
    {"GET /v1/node/{}", "node:read", 404},
    {"GET /v1/node/{}/allocations", "node:read"},
    {"PUT /v1/node/{}/evaluate", "node:write", 404},
    {"GET /v1/client/metadata", "node:read", 404, 0, "node_id=x"},
    {"PUT /v1/client/metadata", "node:write", 400},
    {"PUT /v1/search", "read-job", 400, kReadOnly},
    {"GET /v1/namespaces", "token"},
    {"GET /v1/namespace/{}", "token", 404},
    {"GET /v1/node/pools", "token"},
    {"GET /v1/node/pool/{}", "token", 404},
    {"PUT /v1/namespace", "operator", 400},
    {"PUT /v1/namespace/{}", "operator", 400},
    {"DELETE /v1/namespace/{}", "operator", 400, 0, "namespace=x.y"},
    {"PUT /v1/node/pools", "operator", 400},
    {"PUT /v1/node/pool/{}", "operator", 400},
    {"DELETE /v1/node/pool/{}", "operator", 400, 0, "namespace=x.y"},
    {"GET /v1/node/pool/{}/nodes", "node:read"},
    {"GET /v1/node/pool/{}/jobs", "list-jobs"},
    {"GET /v1/node/{}/drain/plan", "node:read", 404},
    {"GET /v1/volumes", "host-volume-read"},
    {"GET /v1/volume/host/{}", "host-volume-read", 404},
    {"PUT /v1/volume/host/create", "host-volume-create", 400},
    {"DELETE /v1/volume/host/{}", "host-volume-delete", 404},
    {"GET /v1/volumes/claims", "host-volume-read"},
    {"DELETE /v1/volumes/claim/{}", "host-volume-delete", 404},
    {"PUT /v1/upload/{}", "register-job", 400},
    {"PUT /v1/upload/{}/chunk", "register-job", 400},
    {"GET /v1/ingress", "token"},
    {"PUT /v1/ingress/certificate/{}", "operator", 400},
    {"PUT /v1/ingress/certificate/{}/renew", "operator", 400, 0,
     "namespace=x.y"},
    {"DELETE /v1/ingress/certificate/{}", "operator", 400, 0, "namespace=x.y"},
    {"GET /v1/scaling/policy/{}", "read-job", 404},
    {"GET /v1/scaling/policies", "read-job"},
    {"DELETE /v1/job/{}", "deregister-job", 400, 0, "no_shutdown_delay=x"},
    {"PUT /v1/node/{}/eligibility", "node:write", 400},
    {"PUT /v1/node/{}/drain", "node:write", 400},
    {"PUT /v1/node/{}/purge", "node:write", 404},
    {"PUT /v1/system/gc", "operator", 400, 0, "namespace=x.y"},
    {"PUT /v1/system/reconcile/summaries", "operator"},
    // Internal and unsupported routes.
    {"POST /v1/node/admit", "server", 400, kJaco},
    {"POST /v1/server/hello", "server", 400, kJaco},
    {"POST /v1/server/challenge", "anybody", 400, kJaco},
    {"POST /v1/server/prove", "anybody", 400, kJaco},
    {"POST /v1/agent/call", "agent", 400, kJaco},
    {"DELETE /v1/service/{}", "token", 501},
    {"PUT /v1/deployment/unblock/{}", "token", 501},
    {"GET /v1/client/gc", "token", 501, kLocalRead},
    {"GET /v1/agent/servers", "token", 501, kLocalRead},
    {"PUT /v1/agent/servers", "token", 501},
    {"DELETE /v1/evaluations", "token", 501},
    {"PUT /v1/search/fuzzy", "token", 501},
    {"PUT /v1/volume/host/register", "token", 501},
    {"PUT /v1/volume/csi/{}", "token", 501},

};

}  // namespace

bool RouteRule::Allows(const Principal& principal) const {
  if (principal.agent) return access == "agent";
  if (principal.read_only && method() != "GET" && !Is(kReadOnly)) return false;
  if (principal.read_only &&
      (access == "alloc-exec" || access == "run-action" ||
       (access == "read-fs" && principal.is_operator &&
        !principal.privileged))) {
    return false;
  }
  if (access == "token") return true;
  if (access == "server") return false;
  if (access == "socket") return principal.local;
  if (access == "privileged") return principal.privileged;
  if (access == "operator" || access == "agent") return principal.is_operator;
  if (access != "keys") return principal.Has(std::string(access));
  return principal.is_operator ||
         std::ranges::any_of(principal.roles, [](const std::string& role) {
           return role.starts_with("keys:");
         });
}

absl::Span<const RouteRule> AllRouteRules() { return kRouteRules; }

const RouteRule& RouteRuleOf(absl::string_view route) {
  const auto* const rule =
      std::ranges::find(kRouteRules, route, &RouteRule::route);
  JACO_CHECK_MSG(rule != std::end(kRouteRules), "no rule for ", route);
  return *rule;
}

}  // namespace jaco::sim::api
