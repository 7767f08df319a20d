// Helpers shared by the routes for jobs and nodes.

#ifndef JACO_JOBS_HTTP_ROUTE_CALLS_H_
#define JACO_JOBS_HTTP_ROUTE_CALLS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/route.h"
#include "jaco/server/permissions.h"
#include "jaco/server/request_gate.h"

namespace jaco::jobs::http {

using Topic = JobTopic::Kind;

// Returns the `Jobs` service. If the server has none, responds with an error
// and returns null.
Jobs* JobsOf(net::RouteCall& call);

// Returns the key of the job with the ID `id` in the request's namespace. Fails
// with validation_failed if no job can have that ID, and with permission_denied
// if the caller lacks the route's access there.
absl::StatusOr<std::string> KeyOfJob(const net::RouteCall& call,
                                     const std::string& id);
// Returns permission_denied unless the caller has the route's access to some
// job in the query's namespace. For routes that register jobs, the router
// checks only that the caller has it in any namespace.
inline absl::Status CheckAccessToNamespace(const net::RouteCall& call) {
  return net::CheckAccess(
      call.access, InAnyJob(call.caller, net::SingleNamespace(call.query)));
}
// Returns permission_denied unless `caller` has `access` to the job.
absl::Status CheckJobAccess(net::Access access, const server::Caller& caller,
                            absl::string_view job_key);
// Records in the audit log that the caller reads `what`, such as "usage".
// `job_key` is empty if the read is not about one job. Does not wait.
void AuditRead(const net::RouteCall& call, absl::string_view what,
               absl::string_view job_key);
// Runs `handler` if the caller has the route's access to the job of the row
// that `topic` names. Audits reads of logs, files and usage, and ends a
// streaming response when the caller loses that access.
void ServeRow(net::RouteCall call, const JobTopic& topic, net::Handler handler);

// Wraps the handler of a path with a job's ID, so that its argument is the
// job's key.
template <net::Handler kHandler>
void OfJob(net::RouteCall call) {
  auto key = KeyOfJob(call, call.argument);
  if (!key.ok()) return call.answer.Fail(key.status());
  call.argument = *std::move(key);
  const JobTopic topic{Topic::kJob, call.argument};
  ServeRow(std::move(call), topic, kHandler);
}

// Wraps the handler of a path with the ID of an allocation or a deployment.
template <Topic kKind, net::Handler kHandler>
void OfRow(net::RouteCall call) {
  const JobTopic topic{kKind, call.argument};
  ServeRow(std::move(call), topic, kHandler);
}

// Selects the namespaces that a list covers.
class NamespaceFilter {
 public:
  // Selects the request's namespace, or for "*" those in which the caller has
  // the permission `right`.
  NamespaceFilter(const net::RouteCall& call, server::TokenPermission right);
  // Selects every namespace in which the caller has the permission.
  static NamespaceFilter All(const net::RouteCall& call,
                             server::TokenPermission right);

  // Uses the caller's current permissions, which may have changed during a
  // blocking query.
  bool Has(absl::string_view name_space) const;
  // Unlike Has, also considers the permissions for single jobs.
  bool HasJob(absl::string_view key) const;

  // Returns a namespace or "*".
  const std::string& requested() const { return requested_; }

 private:
  bool Allows(absl::string_view name_space, absl::string_view job_id) const;

  const server::RequestGate* gate_;
  server::Caller caller_;
  server::TokenPermission right_;
  std::string requested_;
  // The caller as of the first row.
  mutable std::optional<absl::StatusOr<server::Caller>> current_;
};

// Builds the response to a read from the tables of `jobs`.
using Show = absl::AnyInvocable<absl::StatusOr<net::HttpResponse>(Jobs& jobs)>;
// Waits according to ?index, ?wait and ?stale, then responds with Nomad's
// headers. Checks the access to the row that `topic` names.
void AnswerRead(net::RouteCall call, JobTopic topic, Show show);
// Like AnswerRead, for a response that is always `body`.
void AnswerConstant(net::RouteCall call, JobTopic topic,
                    absl::string_view body);

// Responds with the error of a change. See AnswerChange for `refusals`.
void FailChange(net::Answer& answer, const absl::Status& status, int refusals);

using EncodeOutcome = absl::AnyInvocable<std::string(const Outcome&)>;
// Executes `command` and responds with its index in X-Nomad-Index. `refusals`
// is the HTTP status for validation errors. Nomad returns 500 for most of them;
// pass 0 to keep the usual 400.
void AnswerChange(net::RouteCall call, Command command, EncodeOutcome encode,
                  int refusals = 500);
// Like AnswerChange, with an empty object as the response.
void AnswerPlainChange(net::RouteCall call, Command command);
// Like AnswerChange, with the response body that all job changes share.
void ChangeJob(net::RouteCall call, Command command,
               std::vector<std::string> warnings = {}, int refusals = 500);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_ROUTE_CALLS_H_
