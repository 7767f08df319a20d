#include "jaco/cluster/http/node_routes.h"

#include <utility>

#include "jaco/cluster/http/cluster_json.h"
#include "jaco/cluster/membership/join_api.h"
#include "jaco/cluster/membership/leave_api.h"
#include "jaco/server/access_settings.h"

namespace jaco::net {
namespace {

void IssueJoinToken(RouteCall call) {
  const absl::Status may =
      server::CheckAdmitsServers(call.services(), call.caller);
  if (!may.ok()) return call.answer.Fail(may);
  auto request = DecodeIssueJoinTokenRequest(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  call.Get<server::JoinApi>().IssueToken(
      call.caller, *std::move(request),
      std::move(call.answer).Json(EncodeIssueJoinTokenResponse));
}

void Admit(RouteCall call) {
  auto request = DecodeAdmitRequest(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  call.Get<server::JoinApi>().Admit(
      call.caller, *std::move(request),
      std::move(call.answer).Json(EncodeAdmitResponse));
}

void Join(RouteCall call) {
  auto request = DecodeJoinRequest(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  call.Get<server::JoinApi>().Join(
      call.caller, *std::move(request),
      std::move(call.answer).Json(EncodeJoinResponse));
}

void Remove(RouteCall call) {
  auto request = DecodeRemoveNodeRequest(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  call.Get<server::LeaveApi>().Remove(
      call.caller, *std::move(request),
      std::move(call.answer).Json(EncodeRemoveNodeResponse));
}

void RemoveNamed(RouteCall call) {
  const auto force = call.query.Flag("force");
  if (!force.ok()) return call.answer.Fail(force.status());
  call.Get<server::LeaveApi>().Remove(
      call.caller, {.node_name = std::move(call.argument), .force = *force},
      std::move(call.answer).Json(EncodeRemoveNodeResponse));
}

constexpr Route kNodeRoutes[] = {
    {"POST", "/v1/node/issue-join-token", Access::kOperator, ReadFrom::kNothing,
     IssueJoinToken},
    {"POST", "/v1/node/admit", Access::kJoinToken, ReadFrom::kNothing, Admit},
    {"POST",
     "/v1/node/join",
     Access::kThisHost,
     ReadFrom::kNothing,
     Join,
     {.before_cluster = true}},
    {"POST", "/v1/node/remove", Access::kOperator, ReadFrom::kNothing, Remove},
    {"DELETE", "/v1/node/{name}", Access::kOperator, ReadFrom::kNothing,
     RemoveNamed},
};

}  // namespace

RouteList NodeRoutes() { return {&kJacoPaths, kNodeRoutes}; }

}  // namespace jaco::net
