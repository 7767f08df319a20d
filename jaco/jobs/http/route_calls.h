// Helpers shared by the routes for jobs and nodes.

#ifndef JACO_JOBS_HTTP_ROUTE_CALLS_H_
#define JACO_JOBS_HTTP_ROUTE_CALLS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/route.h"

namespace jaco::net {

using Topic = server::JobTopic::Kind;

// Returns the `Jobs` service. If the server has none, responds with an error
// and returns null.
server::Jobs* JobsOf(RouteCall& call);

// Builds the response to a read from the tables of `jobs`.
using Show =
    absl::AnyInvocable<absl::StatusOr<HttpResponse>(server::Jobs& jobs)>;
// Waits according to ?index, ?wait and ?stale, then responds with Nomad's
// headers.
void AnswerRead(RouteCall call, server::JobTopic topic, Show show);
// Like AnswerRead, for a response that is always `body`.
void AnswerConstant(RouteCall call, server::JobTopic topic,
                    absl::string_view body);

using EncodeOutcome = absl::AnyInvocable<std::string(const jobs::Outcome&)>;
// Executes `command` and responds with its index in X-Nomad-Index. `refusals`
// is the HTTP status for validation errors. Nomad returns 500 for most of them;
// pass 0 to keep the usual 400.
void AnswerChange(RouteCall call, jobs::Command command, EncodeOutcome encode,
                  int refusals = 500);
// Like AnswerChange, with the response body that all job changes share.
void ChangeJob(RouteCall call, jobs::Command command,
               std::vector<std::string> warnings = {}, int refusals = 500);

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_ROUTE_CALLS_H_
