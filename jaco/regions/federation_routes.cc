#include "jaco/regions/federation_routes.h"

#include <cstdint>
#include <string>
#include <utility>

#include "jaco/base/host_port.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/regions/federation_service.h"
#include "jaco/regions/region_calls.h"
#include "jaco/regions/region_monitor.h"

namespace jaco::regions {
namespace {

namespace json = boost::json;

net::HttpResponse JsonResponse(const json::object& object) {
  return {.body = json::serialize(object)};
}

FederationService::Done RespondEmpty(net::Answer answer) {
  return [answer = std::move(answer)](const absl::Status& status) mutable {
    status.ok() ? answer.Send({.body = "{}"}) : answer.Fail(status);
  };
}

json::object RegionValue(const RegionView& view) {
  json::array addresses;
  for (const std::string& address : AddressOf(view.region).servers)
    addresses.emplace_back(address);
  json::object value = {{"name", view.region.name()},
                        {"key", view.region.key()},
                        {"cluster_id", view.region.cluster_id()},
                        {"status", net::Text(StateName(view.state))},
                        {"error", view.error},
                        {"addresses", std::move(addresses)},
                        {"servers", view.status.servers_size()},
                        {"leader", ""},
                        {"authoritative_region", view.status.authority()},
                        {"feature_level", view.status.feature_level()},
                        {"last_contact", nullptr}};
  if (view.last_contact)
    value["last_contact"] = net::TimeText(*view.last_contact);
  for (const RegionStatus::Server& server : view.status.servers()) {
    if (server.id() == view.status.leader()) value["leader"] = server.name();
  }
  return value;
}

absl::string_view MembershipOf(const FederationState& state) {
  if (state.has_left()) return "left";
  if (state.identity() && state.identity()->detached()) return "restored";
  return state.Members().empty() ? "alone" : "joined";
}

void ShowFederation(net::RouteCall call) {
  const auto* const calls = call.services().Find<RegionCalls>();
  if (calls == nullptr) return call.answer.Fail(net::NoService());
  json::array regions;
  for (const RegionView& view : call.Get<RegionMonitor>().Views())
    regions.emplace_back(RegionValue(view));
  call.answer.Send(
      JsonResponse({{"region", calls->region()},
                    {"membership", net::Text(MembershipOf(calls->state()))},
                    {"regions", std::move(regions)}}));
}

void IssueRegionToken(net::RouteCall call) {
  constexpr uint64_t kSecondsMax = FederationState::kInvitationLifeMaxMs / 1000;
  const auto object = net::ParseObject(call.body);
  if (!object.ok()) return call.answer.Fail(object.status());
  auto seconds = static_cast<uint64_t>(
      FederationService::kTokenLife.milliseconds() / 1000);
  absl::Status status = net::CheckKeys(*object, {"ttl_seconds"});
  status.Update(net::ReadNumber(*object, "ttl_seconds", &seconds));
  if (seconds == 0 || seconds > kSecondsMax)
    status.Update(net::FieldError(
        "ttl_seconds", "a region token must be valid for 1 second to 7 days"));
  auto* const service = call.services().Find<FederationService>();
  if (service == nullptr) status.Update(net::NoService());
  if (!status.ok()) return call.answer.Fail(status);
  service->IssueToken(
      call.caller, Seconds(static_cast<int64_t>(seconds)),
      std::move(call.answer).Then<std::string>([](const std::string& token) {
        return JsonResponse({{"token", token}});
      }));
}

void JoinFederation(net::RouteCall call) {
  const auto object = net::ParseObject(call.body);
  if (!object.ok()) return call.answer.Fail(object.status());
  std::string token, given;
  absl::Status status = net::CheckKeys(*object, {"token", "address"});
  status.Update(net::ReadString(*object, "token", &token));
  status.Update(net::ReadString(*object, "address", &given));
  const auto address = ApiAddress(given);
  if (!given.empty() && !address.ok())
    status.Update(net::FieldError("address", address.status().message()));
  auto* const service = call.services().Find<FederationService>();
  if (service == nullptr) status.Update(net::NoService());
  if (!status.ok()) return call.answer.Fail(status);
  service->Join(
      call.caller, token, address.value_or(""),
      std::move(call.answer).Then<std::string>([](const std::string& region) {
        return JsonResponse({{"joined", region}});
      }));
}

void LeaveFederation(net::RouteCall call) {
  auto* const service = call.services().Find<FederationService>();
  if (service == nullptr) return call.answer.Fail(net::NoService());
  service->Leave(call.caller, RespondEmpty(std::move(call.answer)));
}

void RemoveRegion(net::RouteCall call) {
  auto* const service = call.services().Find<FederationService>();
  if (service == nullptr) return call.answer.Fail(net::NoService());
  service->Remove(call.caller, call.argument,
                  RespondEmpty(std::move(call.answer)));
}

void ServeRegionCall(net::RouteCall call) {
  auto* const calls = call.services().Find<RegionCalls>();
  if (calls == nullptr) return call.answer.Fail(net::NoService());
  calls->Serve(call.caller.region_key, call.argument, call.body,
               std::move(call.answer).Then<std::string>([](std::string body) {
                 return net::HttpResponse{
                     .body = std::move(body),
                     .content_type = "application/octet-stream"};
               }));
}

using net::Access;
using net::ReadFrom;

constexpr net::Route kFederationRoutes[] = {
    {"GET", "/v1/federation", Access::kAnyToken, ReadFrom::kThisServer,
     ShowFederation},
    {"POST", "/v1/federation/token", Access::kPrivileged, ReadFrom::kNothing,
     IssueRegionToken},
    {"POST", "/v1/federation/join", Access::kPrivileged, ReadFrom::kNothing,
     JoinFederation},
    {"POST", "/v1/federation/leave", Access::kPrivileged, ReadFrom::kNothing,
     LeaveFederation},
    {"DELETE", "/v1/federation/region/{name}", Access::kPrivileged,
     ReadFrom::kNothing, RemoveRegion},
    {"POST", "/v1/federation/call/{name}", Access::kRegion, ReadFrom::kNothing,
     ServeRegionCall},
};

}  // namespace

net::RouteList FederationRoutes() {
  return {&net::kJacoPaths, kFederationRoutes};
}

}  // namespace jaco::regions
