#include "jaco/ops/redis/bootstrap_routes.h"

#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/ops/redis/bootstrap_api.h"
#include "jaco/ops/redis/bootstrap_json.h"
#include "jaco/ops/redis/redis_paths.h"

namespace jaco::net {
namespace {

void Report(RouteCall call) {
  call.Get<server::BootstrapApi>().Report(
      std::move(call.answer).Json(EncodeBootstrapReport));
}

bool IsJson(absl::string_view content_type) {
  content_type = content_type.substr(0, content_type.find(';'));
  return absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(content_type),
                                "application/json");
}

HttpResponse Verdict(const absl::Status& verdict) {
  constexpr int kNotAcceptable = 406;
  return verdict.ok() ? HttpResponse{}
                      : HttpResponse{.status = kNotAcceptable,
                                     .body = EncodeBootstrapFailure(verdict)};
}

// Returns true if the error is caused by the request itself. The validate/
// route reports such an error as its result: the request would fail.
bool IsVerdict(const absl::Status& status) {
  return CodeOf(status) == ErrorCode::kValidationFailed ||
         CodeOf(status) == ErrorCode::kParseFailed ||
         CodeOf(status) == ErrorCode::kJoinTokenInvalid;
}

void Validate(RouteCall call,
              absl::StatusOr<server::BootstrapRequest> request) {
  server::BootstrapApi& api = call.Get<server::BootstrapApi>();
  absl::Status status = request.status();
  if (status.ok()) status = api.CheckMayBegin(call.caller, *request);
  if (!status.ok()) {
    return IsVerdict(status) ? call.answer.Send(Verdict(status))
                             : call.answer.Fail(status);
  }
  api.Validate(*std::move(request), [answer = std::move(call.answer)](
                                        const absl::Status& verdict) mutable {
    answer.Send(Verdict(verdict));
  });
}

void Begin(RouteCall call, absl::StatusOr<server::BootstrapRequest> request) {
  absl::Status status = request.status();
  if (status.ok()) {
    status = call.Get<server::BootstrapApi>().Begin(call.caller,
                                                    *std::move(request));
  }
  status.ok() ? call.answer.Send({}) : call.answer.Fail(status);
}

// Serves both {action} and validate/{action}.
void Act(RouteCall call) {
  absl::string_view name = call.argument;
  const bool validate = absl::ConsumePrefix(&name, "validate/");
  const auto action = server::BootstrapActionFromName(name);
  if (!action) {
    return call.answer.Fail(
        MakeError(ErrorCode::kNotFound,
                  "no such action; valid actions are create_cluster, "
                  "join_cluster and recover_cluster"));
  }
  // Require JSON to prevent cross-site requests: browsers send it only after a
  // CORS preflight.
  if (!IsJson(call.content_type)) {
    return call.answer.Fail(
        MakeError(ErrorCode::kValidationFailed,
                  "Content-Type: application/json is required"),
        /*http_status=*/415);
  }
  auto request = DecodeBootstrapRequest(*action, call.body);
  validate ? Validate(std::move(call), std::move(request))
           : Begin(std::move(call), std::move(request));
}

void ShowCluster(RouteCall call) {
  call.answer.Send(
      {.body = EncodeCluster(call.Get<server::ClusterApi>().Status())});
}

// Reports the cluster's health as the leader sees it.
void CheckCluster(RouteCall call) {
  call.Get<server::OperatorApi>().Health(
      call.caller,
      std::move(call.answer)
          .Then<server::AutopilotHealth>(
              [cluster = &call.Get<server::ClusterApi>()](
                  const server::AutopilotHealth& health) {
                return HttpResponse{
                    .body = EncodeClusterCheck(health, cluster->Status())};
              }));
}

constexpr RouteTraits kInAnyState = {.before_cluster = true};

// /v1/boostrap is a misspelling that appears in Redis Enterprise's
// documentation.
constexpr Route kBootstrapRoutes[] = {
    {"GET", "/v1/bootstrap", Access::kAnybodyUntilMember, ReadFrom::kThisServer,
     Report, kInAnyState},
    {"POST", "/v1/bootstrap/{action...}", Access::kAnybodyUntilMember,
     ReadFrom::kNothing, Act, kInAnyState},
    {"GET", "/v1/boostrap", Access::kAnybodyUntilMember, ReadFrom::kThisServer,
     Report, kInAnyState},
    {"POST", "/v1/boostrap/{action...}", Access::kAnybodyUntilMember,
     ReadFrom::kNothing, Act, kInAnyState},
    {"GET", "/v1/cluster", Access::kOperator, ReadFrom::kThisServer,
     ShowCluster},
    {"GET", "/v1/cluster/check", Access::kOperator, ReadFrom::kLeader,
     CheckCluster},
};

}  // namespace

RouteList BootstrapRoutes() { return {&kRedisPaths, kBootstrapRoutes}; }

}  // namespace jaco::net
