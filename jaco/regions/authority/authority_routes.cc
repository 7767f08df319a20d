#include "jaco/regions/authority/authority_routes.h"

#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "jaco/base/unicode.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/regions/authority/authority_service.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/authority/sync_status.h"

namespace jaco::regions {
namespace {

namespace json = boost::json;

json::array DifferencesValue(
    const google::protobuf::RepeatedPtrField<Difference>& differences) {
  json::array list;
  for (const Difference& one : differences) {
    list.push_back(json::object{{"action", one.action()},
                                {"kind", one.kind()},
                                {"name", one.name()},
                                {"note", one.note()}});
  }
  return list;
}

// Another region may have written `reason`.
std::string ReasonText(const std::string& reason) {
  return IsUtf8(reason) ? reason : absl::CHexEscape(reason);
}

json::array FollowersValue(const RegionMonitor& monitor) {
  json::array list;
  for (const FollowerStatus& one : FollowersOf(monitor)) {
    list.push_back(json::object{{"region", one.region},
                                {"state", one.state},
                                {"reason", ReasonText(one.reason)}});
  }
  return list;
}

json::object SyncValue(const server::Services& services) {
  const AuthorityService& service = services.Get<AuthorityService>();
  const auto& monitor = services.Get<RegionMonitor>();
  const auto& own = service.node().state().Get<AuthorityState>();
  const SyncStatus status = service.Status();
  const Following& following = own.following();
  const CopyReport& report = status.state >= SyncState::kHeld
                                 ? following.report()
                                 : CopyReport::default_instance();
  json::object value = {{"region", services.Get<RegionCalls>().region()},
                        {"authoritative_region", status.authority},
                        {"state", net::Text(SyncStateName(status.state))},
                        {"reason", ReasonText(status.reason)},
                        {"since", nullptr},
                        {"last_contact", nullptr},
                        {"copied_index", following.source_index()},
                        {"plan", report.plan()},
                        {"held", DifferencesValue(report.held())},
                        {"held_count", report.held_count()},
                        {"skipped", DifferencesValue(report.skipped())},
                        {"skipped_count", report.skipped_count()},
                        {"suspended_tokens", own.CountSuspended()},
                        {"followers", FollowersValue(monitor)}};
  if (following.has_report()) {
    value["since"] =
        net::TimeText(absl::FromUnixMillis(following.reported_at_unix_ms()));
  }
  for (const RegionView& view : monitor.Views()) {
    if (view.region.name() == status.authority && view.last_contact)
      value["last_contact"] = net::TimeText(*view.last_contact);
  }
  return value;
}

AuthorityService::Done RespondWithSync(net::RouteCall& call) {
  return [services = &call.services(),
          answer = std::move(call.answer)](const absl::Status& status) mutable {
    if (!status.ok()) return answer.Fail(status);
    answer.Send({.body = json::serialize(SyncValue(*services))});
  };
}

void ShowSync(net::RouteCall call) {
  auto* const service = call.services().Find<AuthorityService>();
  if (service == nullptr) return call.answer.Fail(net::NoService());
  service->Read(RespondWithSync(call));
}

void AcceptSync(net::RouteCall call) {
  const auto object = net::ParseObject(call.body);
  if (!object.ok()) return call.answer.Fail(object.status());
  std::string plan;
  absl::Status status = net::CheckKeys(*object, {"plan"});
  status.Update(net::ReadString(*object, "plan", &plan));
  auto* const service = call.services().Find<AuthorityService>();
  if (service == nullptr) status.Update(net::NoService());
  if (!status.ok()) return call.answer.Fail(status);
  service->Accept(call.caller, std::move(plan), RespondWithSync(call));
}

void KeepCopiedTokens(net::RouteCall call) {
  auto* const service = call.services().Find<AuthorityService>();
  if (service == nullptr) return call.answer.Fail(net::NoService());
  service->KeepTokens(call.caller, RespondWithSync(call));
}

constexpr net::Route kAuthorityRoutes[] = {
    {"GET", "/v1/federation/sync", net::Access::kOperator,
     net::ReadFrom::kLeader, ShowSync},
    {"POST", "/v1/federation/sync/accept", net::Access::kPrivileged,
     net::ReadFrom::kNothing, AcceptSync},
    {"POST", "/v1/federation/sync/keep-tokens", net::Access::kPrivileged,
     net::ReadFrom::kNothing, KeepCopiedTokens},
};

}  // namespace

net::RouteList AuthorityRoutes() {
  return {&net::kJacoPaths, kAuthorityRoutes};
}

}  // namespace jaco::regions
