#include "jaco/ops/monitor/agent_routes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/cluster/formation/admission.h"
#include "jaco/cluster/formation/formation_api.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/cluster/membership/leave_api.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/jobs/http/server_host.h"
#include "jaco/net/api/http_error.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/log_tail.h"
#include "jaco/net/api/nomad_paths.h"
#include "jaco/net/api/region_name.h"
#include "jaco/net/api/region_routing.h"
#include "jaco/ops/monitor/log_stream.h"
#include "jaco/ops/monitor/region_members.h"

namespace jaco::net {
namespace {

RegionViews ViewsOfRegions(const server::Services& services) {
  const auto* const monitor = services.Find<regions::RegionMonitor>();
  return monitor == nullptr ? RegionViews() : monitor->Views();
}

void Members(RouteCall call) {
  call.answer.Send({.body = EncodeAgentMembers(
                        call.Get<server::OperatorApi>().Agent(),
                        ShownRegion(call.services()),
                        ForeignMembers(ViewsOfRegions(call.services())))});
}

// Returns the node of this server's own agent, or null if it has none.
const jobs::Host* OwnHost(const server::Services& services,
                          const server::AgentInfo& info) {
  const auto* const jobs = services.Find<jobs::Jobs>();
  if (jobs == nullptr || !info.member) return nullptr;
  return jobs::http::HostOfServer(jobs->tables(), info.self.name);
}

// `nomad node status -self` finds the node in stats.client.
void Self(RouteCall call) {
  const server::AgentInfo info = call.Get<server::OperatorApi>().Agent();
  const jobs::Host* const host = OwnHost(call.services(), info);
  call.answer.Send({.body = EncodeAgentSelf(
                        info, host == nullptr ? "" : host->id(),
                        ShownRegion(call.services()),
                        LiveRegions(ViewsOfRegions(call.services())).size())});
}

void Regions(RouteCall call) {
  call.answer.Send(
      {.body = EncodeRegions(LiveRegions(ViewsOfRegions(call.services())))});
}

// Returns the health message. With ?type=client it describes this server's own
// agent.
absl::string_view HealthOf(const server::Services& services, bool client) {
  if (client && services.Find<jobs::Jobs>() == nullptr)
    return "client not enabled";
  const server::AgentInfo info = services.Get<server::OperatorApi>().Agent();
  if (!client) return info.leader_address.empty() ? "No cluster leader" : "ok";
  const jobs::Host* const host = OwnHost(services, info);
  if (host == nullptr) return "client not enabled";
  return host->down_index() == 0 ? "ok" : "the node is down";
}

void Health(RouteCall call) {
  const bool client = call.query.First("type") == "client";
  const absl::string_view message = HealthOf(call.services(), client);
  const bool ok = message == "ok";
  HttpResponse response = {
      .body = EncodeAgentHealth(client ? "client" : "server", ok, message)};
  if (!ok) {
    response.status = 500;
    response.content_type = "text/plain; charset=utf-8";
  }
  call.answer.Send(std::move(response));
}

// ---- Membership.

// In Nomad, a join also federates regions.
server::Reply<server::JoinServersResponse> WithFederationAdvice(
    server::Reply<server::JoinServersResponse> reply) {
  const auto advised = [](absl::string_view error) {
    return absl::EndsWith(error, server::kFederationAdvice)
               ? std::string(error)
               : absl::StrCat(error, server::kFederationAdvice);
  };
  return [advised, reply = std::move(reply)](
             absl::StatusOr<server::JoinServersResponse> joined) mutable {
    if (!joined.ok()) {
      return reply(MakeError(CodeOf(joined.status()),
                             advised(joined.status().message())));
    }
    if (!joined->error.empty()) joined->error = advised(joined->error);
    reply(std::move(joined));
  };
}

// Serves ?address=A&address=B. As in Nomad, the status is 200 even if no server
// was reached.
void Join(RouteCall call) {
  server::JoinServersRequest request;
  for (const std::string& text : call.query.All("address")) {
    auto address = ApiAddress(text);
    if (!address.ok()) {
      return call.answer.Fail(
          FieldError("address", address.status().message()));
    }
    request.addresses.push_back(*std::move(address));
  }
  if (request.addresses.empty()) {
    return call.answer.Fail(FieldError("address", "missing address to join"));
  }
  auto reply = std::move(call.answer).Json(EncodeJoinServersResponse);
  if (!ViewsOfRegions(call.services()).empty())
    reply = WithFederationAdvice(std::move(reply));
  call.Get<server::FormationApi>().JoinServers(call.caller, std::move(request),
                                               std::move(reply));
}

// Nomad's clients expect an empty success response, even for an unknown node.
void RemoveDead(server::LeaveApi& leaves, const server::Caller& caller,
                std::string name, Answer answer) {
  leaves.Remove(
      caller, {.node_name = std::move(name)},
      [answer = std::move(answer)](
          const absl::StatusOr<server::RemoveNodeResponse>& removed) mutable {
        const bool gone = removed.ok() ||
                          CodeOf(removed.status()) == ErrorCode::kNodeNotFound;
        gone ? answer.Send({}) : answer.Fail(removed.status());
      });
}

// Only a server's own region can remove it.
void ForceLeaveIn(const regions::RegionView& view, Answer answer) {
  const std::string& region = view.region.name();
  if (view.state != regions::RegionView::State::kUnreachable)
    return ForwardTo(region, std::move(answer));
  answer.Fail(MakeError(
      ErrorCode::kPeerUnreachable,
      absl::StrCat("region ", region,
                   " does not respond, and only it can remove its servers; if "
                   "it is permanently lost, run `jaco region remove ",
                   region, "`")));
}

// Removes a node that does not respond. A live node stays, as in Nomad, where
// it would rejoin automatically.
void ForceLeave(RouteCall call) {
  const std::string asked = call.query.First("node").value_or("");
  const RegionViews views = ViewsOfRegions(call.services());
  const regions::RegionView* const owner = RegionOfMember(views, asked);
  if (owner != nullptr && owner->state != regions::RegionView::State::kLocal)
    return ForceLeaveIn(*owner, std::move(call.answer));
  std::string name(
      absl::StripSuffix(asked, "." + ShownRegion(call.services())));
  if (name.empty()) {
    return call.answer.Fail(FieldError("node", "missing node to force leave"));
  }
  if (!call.query.Flag("prune").ok()) {
    return call.answer.Fail(FieldError("prune", "invalid prune value"));
  }
  call.Get<server::OperatorApi>().Health(
      call.caller,
      [leaves = &call.Get<server::LeaveApi>(), caller = call.caller,
       name = std::move(name), answer = std::move(call.answer)](
          const absl::StatusOr<server::AutopilotHealth>& health) mutable {
        if (!health.ok()) return answer.Fail(health.status());
        const bool alive =
            std::any_of(health->servers.begin(), health->servers.end(),
                        [&](const server::ServerHealth& server) {
                          return server.name == name && server.alive;
                        });
        if (!alive) {
          return RemoveDead(*leaves, caller, std::move(name),
                            std::move(answer));
        }
        if (!answer.asker().wants_json) return answer.Send({});
        answer.Fail(MakeError(
            ErrorCode::kConflict,
            absl::StrCat(name, " is alive; `jaco node remove` removes it")));
      });
}

// ---- The log.

// Checks that `?node_id=` or `?server_id=`, which select whose log to read,
// refer to this server.
absl::Status CheckIsWanted(const RouteCall& call) {
  const std::string node = call.query.First("node_id").value_or("");
  const std::string server = call.query.First("server_id").value_or("");
  if (!node.empty() && !server.empty()) {
    return FieldError("server_id",
                      "Cannot target node and server simultaneously");
  }
  const std::string wanted = node.empty() ? server : node;
  if (wanted.empty()) return absl::OkStatus();
  const server::AgentInfo info = call.Get<server::OperatorApi>().Agent();
  const bool leads = info.leader != 0 && info.leader == info.self.id;
  const absl::string_view name =
      absl::StripSuffix(wanted, "." + ShownRegion(call.services()));
  if (name == info.self.name || wanted == absl::StrCat(info.self.id) ||
      (wanted == "leader" && leads)) {
    return absl::OkStatus();
  }
  return MakeError(ErrorCode::kNotFound,
                   absl::StrCat("this is ", info.self.name,
                                ", which has only its own log: send the "
                                "request to the other server directly"));
}

// Returns true if the query has the parameters that Nomad's clients send for a
// stream. All other clients get one page of the log and jaco's errors, for
// compatibility with the first release.
bool AsksForStream(const Query& query) {
  const auto has = [&query](const char* name) {
    return query.First(name).has_value();
  };
  return !has("after") && !has("limit") &&
         (has("plain") || has("log_json") || has("node_id") ||
          has("server_id"));
}

// Returns the newest lines, or the lines after ?after=.
void ReadLog(RouteCall call) {
  const auto request = ReadLogRequest(call.query);
  if (!request.ok()) return call.answer.Send(ErrorResponse(request.status()));
  call.answer.Send({.body = EncodeLogPage(call.context.log->Read(*request))});
}

void Monitor(RouteCall call) {
  if (call.context.log == nullptr) {
    return call.answer.Fail(
        MakeError(ErrorCode::kNotFound, "this server keeps no log"));
  }
  if (!AsksForStream(call.query)) return ReadLog(std::move(call));
  const auto request = ReadLogStreamRequest(call.query);
  absl::Status status = request.status();
  status.Update(CheckIsWanted(call));
  if (!status.ok()) return call.answer.Fail(status);
  HttpResponse response;
  if (request->plain) response.content_type = "text/plain; charset=utf-8";
  response.stream = StreamLog(call.context.log, *request);
  call.answer.Send(std::move(response));
}

constexpr RouteTraits kAlways = {.before_cluster = true};
constexpr RouteTraits kAlwaysHere = {.before_cluster = true,
                                     .ignores_region = true};

constexpr Route kRoutes[] = {
    {"GET", "/v1/agent/health", Access::kAnybody, ReadFrom::kThisServer, Health,
     kAlwaysHere},
    {"GET", "/v1/agent/members", Access::kReadHosts, ReadFrom::kThisServer,
     Members, kAlways},
    {"GET", "/v1/agent/self", Access::kReadServer, ReadFrom::kThisServer, Self,
     kAlwaysHere},
    {"GET",
     "/v1/agent/monitor",
     Access::kReadServer,
     ReadFrom::kThisServer,
     Monitor,
     {.before_cluster = true, .skips_recording = true}},
    {"PUT", "/v1/agent/join", Access::kWriteServer, ReadFrom::kNothing, Join,
     kAlways},
    {"POST", "/v1/agent/join", Access::kWriteServer, ReadFrom::kNothing, Join,
     kAlways},
    {"PUT", "/v1/agent/force-leave", Access::kWriteServer, ReadFrom::kNothing,
     ForceLeave},
    {"POST", "/v1/agent/force-leave", Access::kWriteServer, ReadFrom::kNothing,
     ForceLeave},
    {"GET", "/v1/regions", Access::kAnyToken, ReadFrom::kThisServer, Regions,
     kAlwaysHere},
};

}  // namespace

RouteList AgentRoutes() { return {&kNomadPaths, kRoutes}; }

}  // namespace jaco::net
