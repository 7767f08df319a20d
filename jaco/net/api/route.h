// A route describes one API path: who may call it, where it reads from, and its
// handler. Each resource lists its routes in a `*_routes` file, and
// server_routes.h combines the lists.

#ifndef JACO_NET_API_ROUTE_H_
#define JACO_NET_API_ROUTE_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/metrics.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/api/query.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {
class OperatorCalls;
}  // namespace jaco::server

namespace jaco::net {

class LogTail;

// The permission that a route requires. This is the only place that defines who
// may call what.
enum class Access {
  kAnybody,             // needs no token
  kAnybodyUntilMember,  // needs no token until this server is a member
  kOperator,            // operator tokens, users and the unix socket
  kPrivileged,          // privileged tokens and the unix socket
  kThisHost,            // the unix socket only
  kJoinToken,           // a server that presents a join token
  kBootstrapKey,        // a server that presents the bootstrap key
  kRegion,              // a server of another region
  kAgent,               // agents, and callers that kOperator allows
  // The remaining values allow the kOperator callers and some tokens with roles
  // or policies. kAnyToken allows all such tokens, kByPermissions leaves the
  // decision to the handler, and the others require the
  // server::TokenPermission of the same name.
  kAnyToken,
  kByPermissions,
  kListJobs,
  kParseJobs,
  kReadJobs,
  kReadServices,
  kRegisterJobs,
  kPlanJobs,
  kEvaluateJobs,
  kStopJobs,
  kPurgeJobs,
  kRevertJobs,
  kMarkJobs,
  kScaleJobs,
  kDispatchJobs,
  kLaunchJobs,
  kFailDeployments,
  kPauseDeployments,
  kPromoteDeployments,
  kSetAllocationHealth,
  kReadScaling,
  kReadLogs,
  kSteerTasks,
  kReadHosts,
  kWriteHosts,
  kReadServer,
  kWriteServer,
  kReadCluster,
  kWriteCluster,
  kExecTasks,
  kRunActions,
  kReadFiles,
  kReadUsage,
  kTagJobs,
  kCollectAllocations,
  kDeleteServices,
  kUnblockDeployments,
};
// Returns the display name of `access`, such as "operator".
absl::string_view AccessName(Access access);

// The consistency of a route's reads. For a local read the token is also
// checked against local state, so such reads work without a quorum.
enum class ReadFrom {
  kNothing,            // a write
  kThisServer,         // local state, without contacting other servers
  kLeader,             // linearizable
  kLeaderUnlessStale,  // linearizable, or local with `?stale`
};
// Returns the display name of `from`, such as "this server".
absl::string_view ReadFromName(ReadFrom from);

// The properties of a client that affect how errors are formatted.
struct ClientTraits {
  bool wants_json = false;
  bool shows_token = true;
  bool of_nomad = false;  // the client sent the header X-Nomad-Token
};

// A group of paths that belong to one API and share its error format.
struct PathFamily {
  absl::string_view name;
  HttpResponse (*error)(const absl::Status& status, const ClientTraits& asker);
  // The message for an unsupported method. If empty, the default is used.
  absl::string_view wrong_method = {};
  // An additional check of each request. May be null.
  absl::Status (*check)(const Query& query) = nullptr;
  // Whether a request waits for an election to finish instead of failing.
  bool waits_for_leader = false;
};
// jaco's own API. Errors are {"code", "message", "details"}, with the HTTP
// status that belongs to the code.
extern const PathFamily kJacoPaths;

// Sends one response to the client.
class Answer {
 public:
  // `family` must outlive this object.
  Answer(HttpReply reply, const PathFamily* family, ClientTraits asker)
      : reply_(std::move(reply)), family_(family), asker_(asker) {}

  void Send(HttpResponse response) { reply_(std::move(response)); }
  // Sends an error. If `http_status` is 0, the family chooses the status.
  void Fail(const absl::Status& status, int http_status = 0) {
    HttpResponse response = family_->error(status, asker_);
    if (http_status != 0) response.status = http_status;
    reply_(std::move(response));
  }
  const ClientTraits& asker() const { return asker_; }
  // Formats later errors with `family`, which must outlive this object.
  void SetErrorFamily(const PathFamily* family) { family_ = family; }
  // Replaces the callback that sends the response with `wrap(callback)`.
  template <typename Wrap>
  void WrapReply(Wrap wrap) {
    reply_ = wrap(std::move(reply_));
  }

  // Returns a callback for a service that converts its response with `make` and
  // sends it, or sends the error.
  template <typename Response, typename Make>
  server::Reply<Response> Then(Make make) && {
    return [answer = std::move(*this),
            make](absl::StatusOr<Response> response) mutable {
      response.ok() ? answer.Send(make(*std::move(response)))
                    : answer.Fail(response.status());
    };
  }
  // Like `Then`, for a response that `encode` converts to JSON.
  template <typename Response>
  server::Reply<Response> Json(std::string (*encode)(const Response&)) && {
    return std::move(*this).template Then<Response>(
        [encode](const Response& response) {
          return HttpResponse{.body = encode(response)};
        });
  }

 private:
  HttpReply reply_;
  const PathFamily* family_;
  ClientTraits asker_;
};

// The objects that handlers may use. None is owned, and each must outlive every
// call.
struct RouteContext {
  const server::Services* services = nullptr;
  LogTail* log = nullptr;                 // null if there is no log to read
  MetricsSource* metrics = nullptr;       // non-Raft metrics; may be null
  server::OperatorCalls* keys = nullptr;  // null without a key store
};

// The arguments of a handler. Views and references are valid until the handler
// returns.
struct RouteCall {
  const RouteContext& context;
  const server::Caller& caller;
  const Query& query;
  bool stale;            // a stale read is requested and allowed
  std::string argument;  // the value of the path's {name}
  absl::string_view body;
  absl::string_view content_type;
  Answer answer;
  Access access = Access::kOperator;  // of the route
  bool handles_filter = false;        // set by handlers that apply ?filter

  const server::Services& services() const { return *context.services; }
  // Returns the service of class `S`, which must exist.
  template <typename S>
  S& Get() const {
    return services().Get<S>();
  }
};

struct RouteTraits {
  // The route also works on a server that belongs to no cluster.
  bool before_cluster = false;
  // The request or response is a whole archive. Such calls have higher size and
  // time limits and run one at a time.
  bool archive = false;
  // The request may contain a key store value and has a higher size limit.
  bool has_value = false;
  // Read-only tokens may call this write route. The handler checks whether the
  // request would change anything.
  bool handler_checks_read_only = false;
  // The HTTP status for unsupported methods.
  int wrong_method = 405;
  // The route may wait for minutes, as a blocking query does.
  bool waits = false;
  // The handler neither changes the server nor waits for it, so recordings omit
  // the request.
  bool skips_recording = false;
  // The route responds with a WebSocket. See BodyStream.
  bool websocket = false;
  // The route describes this server, and ignores `?region=`.
  bool ignores_region = false;
  // The route changes what is copied to all regions, so the authoritative
  // region serves it, whichever region the request names.
  bool authoritative = false;
  // Likewise, if the body asks for a new global token.
  bool issues_tokens = false;
};

struct Route {
  absl::string_view method;  // "GET" also covers HEAD
  // {name} matches one segment and {name...} any number of segments.
  // RouteTable::Match defines the precedence if several paths match.
  absl::string_view path;
  Access access;
  ReadFrom from;
  void (*handler)(RouteCall call);
  RouteTraits traits = {};
};

// The routes of one resource.
struct RouteList {
  const PathFamily* family;
  absl::Span<const Route> routes;
};

// Returns the not_found error for a server that lacks a route's service.
absl::Status NoService();

// Returns OK if `caller` has `access`. Otherwise returns permission_denied,
// naming what is required.
absl::Status CheckAccess(Access access, const server::Caller& caller);

}  // namespace jaco::net

#endif  // JACO_NET_API_ROUTE_H_
