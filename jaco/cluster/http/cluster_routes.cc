#include "jaco/cluster/http/cluster_routes.h"

#include <utility>

#include "jaco/base/version.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/net/api/api_json.h"
#include "jaco/server/request_gate.h"

namespace jaco::net {
namespace {

void Init(RouteCall call) {
  auto request = DecodeInitRequest(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  call.Get<server::ClusterApi>().Init(
      call.caller, *std::move(request),
      std::move(call.answer).Json(EncodeInitResponse));
}

void Status(RouteCall call) {
  call.answer.Send(
      {.body = EncodeStatusResponse(call.Get<server::ClusterApi>().Status())});
}

void Health(RouteCall call) {
  call.answer.Send(
      {.body = EncodeHealth(call.Get<server::RequestGate>().lifecycle())});
}

void Version(RouteCall call) {
  call.answer.Send({.body = EncodeVersion(kVersion)});
}

void RotateAuthority(RouteCall call) {
  call.Get<server::OperatorApi>().RotateAuthority(
      call.caller, std::move(call.answer).Json(EncodeAuthorities));
}

void RetireAuthorities(RouteCall call) {
  auto request = DecodeRetireAuthorities(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  call.Get<server::OperatorApi>().RetireAuthorities(
      call.caller, *request, std::move(call.answer).Json(EncodeAuthorities));
}

constexpr RouteTraits kAlways = {.before_cluster = true};

constexpr Route kClusterRoutes[] = {
    {"POST", "/v1/cluster/init", Access::kThisHost, ReadFrom::kNothing, Init,
     kAlways},
    {"GET", "/v1/cluster/status", Access::kAnyToken, ReadFrom::kThisServer,
     Status, kAlways},
    {"POST", "/v1/cluster/rotate-ca", Access::kPrivileged, ReadFrom::kNothing,
     RotateAuthority},
    {"POST", "/v1/cluster/retire-ca", Access::kPrivileged, ReadFrom::kNothing,
     RetireAuthorities},
    {"GET", "/v1/health", Access::kAnybody, ReadFrom::kThisServer, Health,
     kAlways},
    {"GET", "/v1/version", Access::kAnyToken, ReadFrom::kThisServer, Version,
     kAlways},
};

}  // namespace

RouteList ClusterRoutes() { return {&kJacoPaths, kClusterRoutes}; }

}  // namespace jaco::net
