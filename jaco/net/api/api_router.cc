#include "jaco/net/api/api_router.h"

#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/query.h"
#include "jaco/net/api/region_routing.h"
#include "jaco/net/api/route_streams.h"
#include "jaco/server/request_gate.h"

namespace jaco::net {
namespace {

absl::Status FailureOf(const server::RequestGate& gate) {
  const absl::Status why = gate.failure();
  return MakeError(
      why.ok() ? ErrorCode::kInternal : CodeOf(why),
      absl::StrCat("the server has failed and is stopping: ",
                   why.ok() ? "see its log for the cause" : why.message()));
}

// A name that came off the wire, fit for a message.
std::string EscapedForMessage(absl::string_view text) {
  return absl::CHexEscape(text.substr(0, 128));
}

HttpResponse WrongMethod(const RouteMatch& match, const HttpRequest& request,
                         const ClientTraits& asker) {
  std::string said(match.family->wrong_method);
  if (said.empty()) {
    said = absl::StrCat(
        "method ", EscapedForMessage(request.method), " is not allowed on ",
        EscapedForMessage(PathOf(request.target)), "; allowed: ", match.allow);
  }
  HttpResponse response =
      match.family->error(MakeError(ErrorCode::kValidationFailed, said), asker);
  response.status = match.wrong_method;
  response.allow = match.allow;
  return response;
}

// The text in the place of the {name} of the route's path.
absl::StatusOr<std::string> ArgumentOf(const Route& route,
                                       absl::string_view target) {
  const size_t name = route.path.find('{');
  if (name == route.path.npos) return std::string();
  absl::string_view text = PathOf(target).substr(name);
  text.remove_suffix(PathSuffix(route).size());
  return PercentDecode(text);
}

absl::StatusOr<bool> ReadStale(const Route& route, const Query& query) {
  if (route.from != ReadFrom::kLeaderUnlessStale) return false;
  return query.Flag("stale");
}

// In a region, these need no token, as in Nomad. `nomad server members` asks
// each region for its leader, even with a token that only one of them knows.
bool IsOpenInRegion(const server::RequestGate& gate, absl::string_view target) {
  const absl::string_view path = PathOf(target);
  return (path == "/v1/regions" || path == "/v1/status/leader") &&
         !gate.region().empty();
}

// Calls the handler, unless something is wrong with what is common to all
// requests.
void Dispatch(const RouteContext& context, const PathFamily& family,
              const Route& route, const HttpRequest& request,
              const server::Caller& caller, Answer answer) {
  const auto query = Query::Of(request.target);
  if (!query.ok()) return answer.Fail(query.status());
  absl::Status status = CheckAccess(route.access, caller);
  if (caller.read_only && route.from == ReadFrom::kNothing &&
      !route.traits.handler_checks_read_only) {
    status.Update(
        MakeError(ErrorCode::kPermissionDenied, "this token is read-only"));
  }
  if (family.check != nullptr) status.Update(family.check(*query));
  const auto stale = ReadStale(route, *query);
  status.Update(stale.status());
  auto argument = ArgumentOf(route, request.target);
  status.Update(argument.status());
  if (!status.ok()) return answer.Fail(status);
  route.handler({context, caller, *query, *stale, *std::move(argument),
                 request.body, request.content_type, std::move(answer),
                 route.access});
}

}  // namespace

void ApiRouter::Handle(const HttpRequest& request, const server::Caller& bearer,
                       HttpReply reply) {
  const ClientTraits asker{.wants_json = request.wants_json,
                           .of_nomad = request.of_nomad};
  const RouteMatch match = routes_.Match(request.method, request.target);
  const server::Caller caller =
      CallerOfRequest(bearer, match.route, request.target);
  Answer answer(
      ReauthorizeStreams(gate_, caller, match.route, std::move(reply)),
      match.family, asker);
  const std::string region = RegionOfRequest(gate_, match.route, request);
  if (!region.empty()) return ForwardTo(region, std::move(answer));
  if (!match.before_cluster) {
    const absl::Status gate = CheckInitialized();
    if (!gate.ok()) return answer.Fail(gate);
  }
  if (match.allow.empty()) {
    return answer.Fail(
        MakeError(ErrorCode::kNotFound,
                  absl::StrCat("no such path: ",
                               EscapedForMessage(PathOf(request.target)))));
  }
  if (match.route == nullptr) {
    return answer.Send(WrongMethod(match, request, asker));
  }
  if (IsOpenInRegion(gate_, request.target)) {
    Route open = *match.route;
    open.access = Access::kAnybody;
    return Dispatch(context_, *match.family, open, request, caller,
                    std::move(answer));
  }
  Dispatch(context_, *match.family, *match.route, request, caller,
           std::move(answer));
}

bool ApiRouter::IsOpen(absl::string_view method,
                       absl::string_view target) const {
  return IsOpenInRegion(gate_, target) ||
         routes_.IsForAnybody(method, target, !gate_.IsOpenForBootstrap());
}

std::string ApiRouter::DestinationOf(const HttpRequest& request) const {
  if (gate_.region().empty()) return "";
  return RegionOfRequest(
      gate_, routes_.Match(request.method, request.target).route, request);
}

absl::Status ApiRouter::CheckInitialized() const {
  const server::Lifecycle lifecycle = gate_.lifecycle();
  switch (lifecycle) {
    case server::Lifecycle::kMember:
    case server::Lifecycle::kRemoved:  // the services say so
      return absl::OkStatus();
    case server::Lifecycle::kStarting:
      // Perhaps a member: worth a retry, which no_leader invites.
      return MakeError(ErrorCode::kNoLeader, "the server is starting");
    case server::Lifecycle::kFailed:
      return FailureOf(gate_);
    case server::Lifecycle::kUninitialized:
    case server::Lifecycle::kCreating:
    case server::Lifecycle::kJoining:
    case server::Lifecycle::kRecovering:
      break;
  }
  // An operator who founds another one meanwhile has two.
  if (lifecycle != server::Lifecycle::kUninitialized ||
      gate_.IsLookingForCluster()) {
    return MakeError(ErrorCode::kClusterUninitialized,
                     "this server is not part of a cluster yet; `jaco cluster "
                     "status` shows its progress");
  }
  return MakeError(ErrorCode::kClusterUninitialized,
                   "this server is not part of a cluster yet; run `jaco "
                   "cluster init` or `jaco node join`");
}

}  // namespace jaco::net
