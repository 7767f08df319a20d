// Building blocks for the routes of Nomad's API: blocking queries, flags,
// namespaces and errors.

#ifndef JACO_NET_API_NOMAD_CALLS_H_
#define JACO_NET_API_NOMAD_CALLS_H_

#include <cstdint>
#include <initializer_list>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/net/api/route.h"
#include "jaco/server/wait.h"

namespace jaco::net {

// The family of Nomad routes that return 404 for not_found and reject
// invalid namespace names.
extern const PathFamily kJobPaths;

using Handler = void (*)(RouteCall call);

// Returns a GET route that supports blocking queries.
constexpr Route ReadRoute(absl::string_view path, Handler handler,
                          Access access = Access::kReadJobs) {
  return {"GET",   path,           access, ReadFrom::kLeaderUnlessStale,
          handler, {.waits = true}};
}

// Returns a PUT route that changes state. WithPosts adds a POST for each PUT.
constexpr Route PutRoute(absl::string_view path, Handler handler,
                         Access access) {
  return {"PUT", path, access, ReadFrom::kNothing, handler};
}

// Returns a PUT route that changes nothing, so read-only tokens may use it.
constexpr Route ReadOnlyPutRoute(absl::string_view path, Handler handler,
                                 Access access, bool waits = false) {
  return {"PUT",   path,
          access,  ReadFrom::kNothing,
          handler, {.handler_checks_read_only = true, .waits = waits}};
}

// Concatenates `parts` and adds a POST route for each PUT route. The result is
// never freed.
absl::Span<const Route> WithPosts(
    std::initializer_list<absl::Span<const Route>> parts);

absl::Status NotFound(absl::string_view message);

// Returns validation_failed with the message "`what` is not supported yet".
absl::Status NotSupportedYet(absl::string_view what);

// Returns validation_failed unless `name` is valid UTF-8, which all strings in
// commands must be.
absl::Status CheckText(const std::string& name);

// Responds with the error. Like Nomad, uses status 500, unless the client asked
// for JSON.
void FailAsServer(Answer& answer, const absl::Status& status);

// Returns a boolean query parameter. Stores the first error in `status`.
bool FlagOf(const RouteCall& call, const std::string& name,
            absl::Status* status);

// Parses ?index and ?wait. Returns validation_failed if they are invalid or the
// query has a ?filter that the route does not handle.
absl::StatusOr<server::Wait> WaitOf(const RouteCall& call);

// AfterWait returns the callback for a blocking query. It sends the result of
// `show` with Nomad's read headers. The caller is authorized again, because its
// token may have expired or been revoked during the wait.
using Shown = absl::StatusOr<HttpResponse>;
server::Reply<uint64_t> AfterWait(
    RouteCall call, absl::AnyInvocable<Shown(const server::Caller&)> show);

// Returns a response with the index of a change in X-Nomad-Index.
HttpResponse Changed(uint64_t index, std::string body);

// Returns the value of ?namespace, which may be "*". The default is "default".
std::string RequestedNamespace(const Query& query);
// Like RequestedNamespace, for a request about one object, where "*" means the
// default namespace.
std::string SingleNamespace(const Query& query);
// Returns `caller` with the permissions that it has in the namespace of a
// request. `route` may be null.
server::Caller CallerOfRequest(const server::Caller& caller, const Route* route,
                               absl::string_view target);
// Returns validation_failed unless `name` is empty, "*", or up to 128 letters,
// digits and "-". The namespace need not exist.
absl::Status CheckNamespace(absl::string_view name);

// Returns `text` quoted, escaped and truncated for use in a message.
std::string QuotedForMessage(absl::string_view text);

}  // namespace jaco::net

#endif  // JACO_NET_API_NOMAD_CALLS_H_
