// One path of the API: who may call it, where its answer is read from, and what
// answers. Each resource lists its paths in a `*_routes` file; server_routes.h
// brings the lists together.

#ifndef JACO_NET_SANSIO_ROUTE_H_
#define JACO_NET_SANSIO_ROUTE_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/metrics.h"
#include "jaco/net/sansio/http_types.h"
#include "jaco/net/sansio/query.h"
#include "jaco/server/api.h"

namespace jaco::server {
class OperatorCalls;
}  // namespace jaco::server

namespace jaco::net {

class LogTail;

// The right that a path asks for. No other place says who may call what.
enum class Access {
  kAnybody,             // needs no token
  kAnybodyUntilMember,  // needs none until this server is a member of a cluster
  kOperator,            // operator tokens, users, and this host
  kPrivileged,          // tokens with --allow-privileged, and this host
  kThisHost,            // the unix socket
  kJoinToken,           // a server that shows a join token
  kBootstrapKey,        // a server that shows the bootstrap key
  kAgent,               // agents, and those who are kOperator
  // The rest is for kOperator and for tokens with roles or policies: for all of
  // these, for all as far as the handler finds that they may, or for those that
  // have the server::Right of the same name.
  kAnyToken,
  kByRights,
  kListJobs,
  kParseJobs,
  kReadJobs,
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
  kJudgeAllocations,
  kReadScaling,
  kReadLogs,
  kSteerTasks,
  kReadHosts,
  kWriteHosts,
  kReadServer,
  kWriteServer,
  kReadCluster,
  kWriteCluster,
};
// As "operator".
absl::string_view AccessName(Access access);

// Where a read gets its answer. A token is judged by what this server knows
// when the answer is read there, so that such reads work without a quorum.
enum class ReadFrom {
  kNothing,            // a write
  kThisServer,         // answered without asking anybody
  kLeader,             // as new as any write that was acknowledged before
  kLeaderUnlessStale,  // `?stale` reads from this server
};
// As "this server".
absl::string_view ReadFromName(ReadFrom from);

// The client, as far as errors are worded for it.
struct Asker {
  bool wants_json = false;
  bool shows_token = true;
  bool of_nomad = false;  // it has sent the header X-Nomad-Token
};

// Paths that belong to one API, and how that words errors.
struct PathFamily {
  absl::string_view name;
  HttpResponse (*error)(const absl::Status& status, const Asker& asker);
  // The message for methods that a path does not take; empty: the default.
  absl::string_view wrong_method = {};
  // More that a request has to fulfil; null: nothing.
  absl::Status (*check)(const Query& query) = nullptr;
};
// Errors are {"code", "message", "details"}, with the HTTP status of the code.
extern const PathFamily kJacoPaths;

// The way back to the client, for one answer.
class Answer {
 public:
  // `family` is borrowed.
  Answer(HttpReply reply, const PathFamily* family, Asker asker)
      : reply_(std::move(reply)), family_(family), asker_(asker) {}

  void Send(HttpResponse response) { reply_(std::move(response)); }
  // `http_status` 0: the one that the family has for the error.
  void Fail(const absl::Status& status, int http_status = 0) {
    HttpResponse response = family_->error(status, asker_);
    if (http_status != 0) response.status = http_status;
    reply_(std::move(response));
  }
  const Asker& asker() const { return asker_; }
  // Errors are worded by `family` from now on, which is borrowed.
  void WordAs(const PathFamily* family) { family_ = family; }

  // The reply to a service: `make` turns the response into one of HTTP.
  template <typename Response, typename Make>
  server::Reply<Response> Then(Make make) && {
    return [answer = std::move(*this),
            make](absl::StatusOr<Response> response) mutable {
      response.ok() ? answer.Send(make(*std::move(response)))
                    : answer.Fail(response.status());
    };
  }
  // The same for a response that is JSON.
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
  Asker asker_;
};

// The things that handlers may use. Borrowed; they outlive every call.
struct RouteContext {
  server::Api* api = nullptr;
  LogTail* log = nullptr;            // null: there is none to be read
  MetricsSource* metrics = nullptr;  // besides Raft's; null: there are none
  server::OperatorCalls* keys = nullptr;  // null: there is no key store
};

// Views and references live until the handler returns.
struct RouteCall {
  const RouteContext& context;
  const server::Caller& caller;
  const Query& query;
  bool stale;            // asked for, where ReadFrom allows it
  std::string argument;  // what the path's {name} stands for
  absl::string_view body;
  absl::string_view content_type;
  Answer answer;
  Access access = Access::kOperator;  // of the route

  server::Api& api() const { return *context.api; }
};

struct RouteTraits {
  // Answered by a server that belongs to no cluster, too.
  bool before_cluster = false;
  // The request or the answer is a whole archive: larger, and for longer, than
  // anything else, and one at a time.
  bool archive = false;
  // The request may have a value of the key store, which is larger than others.
  bool has_value = false;
  // A write that tokens for reading may ask for: the handler looks whether this
  // one changes anything.
  bool judges_readers = false;
  // The HTTP status for methods that the path does not take.
  int wrong_method = 405;
  // The answer may wait for a change, for minutes.
  bool waits = false;
  // The handler changes nothing in the server and waits for nothing there, so a
  // recording does without the request.
  bool only_looks = false;
};

struct Route {
  absl::string_view method;  // "GET", which stands for HEAD, too
  // {name} stands for one segment, {name...} for any number of them.
  // MatchRoute says which counts where several paths match.
  absl::string_view path;
  Access access;
  ReadFrom from;
  void (*handler)(RouteCall call);
  RouteTraits traits = {};
};

// The paths of one resource.
struct RouteList {
  const PathFamily* family;
  absl::Span<const Route> routes;
};

// not_found, for an Api that lacks the service of a path.
absl::Status NoService();

// OK, or permission_denied with what it takes.
absl::Status CheckAccess(Access access, const server::Caller& caller);

}  // namespace jaco::net

#endif  // JACO_NET_SANSIO_ROUTE_H_
