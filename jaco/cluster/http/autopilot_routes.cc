#include "jaco/cluster/http/autopilot_routes.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/net/api/nomad_paths.h"
#include "jaco/net/api/region_name.h"

namespace jaco::net {
namespace {

void Get(RouteCall call) {
  call.Get<server::OperatorApi>().GetAutopilot(
      call.caller, call.stale, std::move(call.answer).Json(EncodeAutopilot));
}

absl::StatusOr<server::SetAutopilotRequest> ReadRequest(const RouteCall& call) {
  auto settings = DecodeAutopilot(call.body);
  if (!settings.ok()) {
    return MakeError(CodeOf(settings.status()),
                     absl::StrCat("Error parsing autopilot config: ",
                                  settings.status().message()));
  }
  const auto cas = call.query.Number("cas");
  if (!cas.ok()) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("Error parsing cas value: strconv.ParseUint: parsing \"",
                     absl::CHexEscape(*call.query.First("cas")),
                     "\": invalid syntax"));
  }
  return server::SetAutopilotRequest{*std::move(settings), *cas};
}

// A check-and-set conflict is a normal response here, not an error.
void Set(RouteCall call) {
  auto request = ReadRequest(call);
  if (!request.ok()) return call.answer.Fail(request.status());
  call.Get<server::OperatorApi>().SetAutopilot(
      call.caller, *std::move(request),
      [answer = std::move(call.answer)](
          const absl::StatusOr<server::AutopilotSettings>& set) mutable {
        if (set.ok()) return answer.Send({.body = "true"});
        if (CodeOf(set.status()) == ErrorCode::kConflict) {
          return answer.Send({.body = "false"});
        }
        answer.Fail(set.status());
      });
}

void ShowAutopilotHealth(RouteCall call) {
  call.Get<server::OperatorApi>().Health(
      call.caller, std::move(call.answer)
                       .Then<server::AutopilotHealth>(
                           [region = ShownRegion(call.services())](
                               const server::AutopilotHealth& health) {
                             return HttpResponse{
                                 .status = health.healthy ? 200 : 429,
                                 .body = EncodeAutopilotHealth(health, region)};
                           }));
}

constexpr RouteTraits kNomads = {.before_cluster = true, .wrong_method = 404};

constexpr Route kAutopilotRoutes[] = {
    {"GET", "/v1/operator/autopilot/configuration", Access::kReadCluster,
     ReadFrom::kLeaderUnlessStale, Get, kNomads},
    {"PUT", "/v1/operator/autopilot/configuration", Access::kWriteCluster,
     ReadFrom::kNothing, Set, kNomads},
    {"GET", "/v1/operator/autopilot/health", Access::kReadCluster,
     ReadFrom::kLeader, ShowAutopilotHealth, kNomads},
};

}  // namespace

RouteList AutopilotRoutes() { return {&kNomadPaths, kAutopilotRoutes}; }

}  // namespace jaco::net
