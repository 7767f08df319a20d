#include "jaco/auth/user/user_routes.h"

#include <utility>

#include "jaco/auth/user/password_join.pb.h"
#include "jaco/auth/user/user_api.h"
#include "jaco/auth/user/user_json.h"
#include "jaco/net/api/protobuf_answer.h"
#include "jaco/server/access_settings.h"

namespace jaco::net {
namespace {

void ListUsersRoute(RouteCall call) {
  call.Get<server::UserApi>().ListUsers(
      call.caller, std::move(call.answer).Json(EncodeUsers));
}

void Set(RouteCall call) {
  const absl::Status may =
      server::CheckAdmitsServers(call.services(), call.caller);
  if (!may.ok()) return call.answer.Fail(may);
  auto request = DecodeSetUserRequest(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  request->name = std::move(call.argument);
  call.Get<server::UserApi>().SetUser(
      call.caller, *std::move(request),
      std::move(call.answer).Json(EncodeUserResponse));
}

void Remove(RouteCall call) {
  call.Get<server::UserApi>().RemoveUser(
      call.caller, {std::move(call.argument)},
      std::move(call.answer).Json(EncodeUserResponse));
}

void Challenge(RouteCall call) {
  server::PasswordChallengeRequest request;
  const absl::Status parsed = ParseMessage(call.body, &request);
  if (!parsed.ok()) return call.answer.Fail(parsed);
  call.Get<server::UserApi>().Challenge(
      call.caller, std::move(request),
      AsMessage<server::PasswordChallenge>(std::move(call.answer)));
}

void Prove(RouteCall call) {
  server::PasswordProof request;
  const absl::Status parsed = ParseMessage(call.body, &request);
  if (!parsed.ok()) return call.answer.Fail(parsed);
  call.Get<server::UserApi>().Prove(
      call.caller, std::move(request),
      AsMessage<server::PasswordVerdict>(std::move(call.answer)));
}

constexpr Route kUserRoutes[] = {
    {"GET", "/v1/users", Access::kOperator, ReadFrom::kLeader, ListUsersRoute},
    {"PUT", "/v1/user/{name}", Access::kOperator, ReadFrom::kNothing, Set},
    {"DELETE", "/v1/user/{name}", Access::kOperator, ReadFrom::kNothing,
     Remove},
    {"POST", "/v1/server/challenge", Access::kAnybody, ReadFrom::kNothing,
     Challenge},
    {"POST", "/v1/server/prove", Access::kAnybody, ReadFrom::kNothing, Prove},
};

}  // namespace

RouteList UserRoutes() { return {&kJacoPaths, kUserRoutes}; }

}  // namespace jaco::net
