#include "jaco/auth/session/session_routes.h"

#include <algorithm>
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/auth/acl/acl_json.h"
#include "jaco/auth/session/session_service.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/nomad_fields.h"
#include "jaco/server/permissions.h"

namespace jaco::net {
namespace {

using server::NewSessionSecret;
using server::SessionService;

HttpResponse OneTimeResponse(const NewSessionSecret& created) {
  const boost::json::object token{
      {"OneTimeSecretID", created.secret},
      {"AccessorID", AccessorOf(created.token)},
      {"ExpiresAt",
       TimeText(absl::FromUnixMillis(created.token.expires_at_unix_ms()))},
      {"CreateIndex", created.index},
      {"ModifyIndex", created.index}};
  return Changed(created.index,
                 boost::json::serialize(boost::json::object{
                     {"Index", created.index}, {"OneTimeToken", token}}));
}

HttpResponse SessionResponse(const NewSessionSecret& created) {
  return Changed(
      created.index,
      absl::StrCat(R"({"Index":)", created.index, R"(,"Token":)",
                   EncodeAclToken(created.token, created.secret), "}"));
}

void CreateOneTimeToken(RouteCall call) {
  auto* const sessions = call.services().Find<SessionService>();
  if (sessions == nullptr) return call.answer.Fail(NoService());
  sessions->CreateOneTime(
      call.caller,
      std::move(call.answer).Then<NewSessionSecret>(OneTimeResponse));
}

void ExchangeOneTimeToken(RouteCall call) {
  const auto object = ParseObject(call.body);
  if (!object.ok()) return call.answer.Fail(object.status());
  absl::Status status;
  const std::string secret =
      NomadFields(*object, &status).String("OneTimeSecretID");
  auto* const sessions = call.services().Find<SessionService>();
  if (sessions == nullptr) return call.answer.Fail(NoService());
  if (!status.ok()) return call.answer.Fail(status);
  sessions->Exchange(
      secret, std::move(call.answer).Then<NewSessionSecret>(SessionResponse));
}

void SignOut(RouteCall call) {
  auto* const sessions = call.services().Find<SessionService>();
  if (sessions == nullptr) return call.answer.Fail(NoService());
  sessions->SignOut(call.caller,
                    std::move(call.answer).Then<uint64_t>([](uint64_t index) {
                      return Changed(index, "{}");
                    }));
}

using NamedCapability = std::pair<const char*, server::TokenPermission>;
constexpr NamedCapability kReadCapabilities[] = {
    {"list-jobs", server::kListJobs},       {"parse-job", server::kParseJobs},
    {"read-job", server::kReadJobs},        {"plan-job", server::kPlanJobs},
    {"read-logs", server::kReadLogs},       {"read-usage", server::kReadUsage},
    {"node:read", server::kReadHosts},      {"agent:read", server::kReadServer},
    {"operator:read", server::kReadCluster}};
constexpr NamedCapability kWriteCapabilities[] = {
    {"submit-job", server::kSubmitJobs},
    {"register-job", server::kRegisterJobs},
    {"deregister-job", server::kStopJobs},
    {"purge-job", server::kPurgeJobs},
    {"revert-job", server::kRevertJobs},
    {"scale-job", server::kScaleJobs},
    {"dispatch-job", server::kDispatchJobs},
    {"force-periodic-job", server::kLaunchJobs},
    {"promote-deployment", server::kPromoteDeployments},
    {"fail-deployment", server::kFailDeployments},
    {"pause-deployment", server::kPauseDeployments},
    {"alloc-lifecycle", server::kSteerTasks},
    {"alloc-exec", server::kExecTasks},
    {"alloc-node-exec", server::kExecOnNodes},
    {"run-action", server::kRunActions},
    {"host-volume-create", server::kCreateVolumes},
    {"node:write", server::kWriteHosts},
    {"agent:write", server::kWriteServer},
    {"operator:write", server::kWriteCluster}};

bool HasVariableRules(const server::Permissions& rights) {
  return rights.all_variables ||
         std::ranges::any_of(rights.namespaces,
                             [](const server::NamespaceRule& rule) {
                               return !rule.variables.empty();
                             });
}

boost::json::array CapabilityNames(const server::Caller& caller) {
  boost::json::array names;
  const auto add = [&names](const char* name, bool granted) {
    if (granted) names.emplace_back(name);
  };
  for (const auto& [name, right] : kReadCapabilities) {
    add(name, May(caller, right));
  }
  for (const auto& [name, right] : kWriteCapabilities) {
    add(name, !caller.read_only && May(caller, right));
  }
  add("read-fs", CheckAccess(Access::kReadFiles, caller).ok());
  add("variables",
      caller.rights == nullptr || HasVariableRules(*caller.rights));
  add("keys", caller.rights == nullptr || !caller.rights->key_roles.empty());
  return names;
}

void ShowPermissions(RouteCall call) {
  const server::Caller caller =
      InJob(call.caller, RequestedNamespace(call.query),
            call.query.First("job").value_or(""));
  call.answer.Send({.body = boost::json::serialize(boost::json::object{
                        {"Identity", caller.identity},
                        {"Operator", caller.rights == nullptr},
                        {"Privileged", caller.privileged},
                        {"ReadOnly", caller.read_only},
                        {"Capabilities", CapabilityNames(caller)}})});
}

// A browser signs in at the server that serves the web UI, whichever region it
// goes on to show.
constexpr Route kSessionRoutes[] = {
    {"PUT",
     "/v1/acl/token/onetime",
     Access::kAnyToken,
     ReadFrom::kNothing,
     CreateOneTimeToken,
     {.handler_checks_read_only = true, .ignores_region = true}},
    {"PUT",
     "/v1/acl/token/onetime/exchange",
     Access::kAnybody,
     ReadFrom::kNothing,
     ExchangeOneTimeToken,
     {.ignores_region = true}},
    {"DELETE",
     "/v1/acl/session",
     Access::kAnyToken,
     ReadFrom::kNothing,
     SignOut,
     {.handler_checks_read_only = true, .ignores_region = true}},
    {"GET", "/v1/acl/permissions", Access::kAnyToken, ReadFrom::kThisServer,
     ShowPermissions},
};

}  // namespace

absl::Span<const Route> RoutesOfSessions() { return kSessionRoutes; }

}  // namespace jaco::net
