// The steps that the routes of jobs and hosts have in common.

#ifndef JACO_RESOURCES_JOB_ROUTE_CALLS_H_
#define JACO_RESOURCES_JOB_ROUTE_CALLS_H_

#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/net/sansio/route.h"
#include "jaco/server/jobs/jobs.h"
#include "jaco/server/wait.h"

namespace jaco::net {

// These are Nomad's paths on which not_found is a 404. A namespace other than
// ours is refused.
extern const PathFamily kJobPaths;

using Topic = server::JobTopic::Kind;
using Handler = void (*)(RouteCall call);

// A read that may wait for a change.
constexpr Route ReadRoute(absl::string_view path, Handler handler,
                          Access access = Access::kReadJobs) {
  return {"GET",   path,           access, ReadFrom::kLeaderUnlessStale,
          handler, {.waits = true}};
}
// A change. WithPosts adds a POST for each PUT.
constexpr Route PutRoute(absl::string_view path, Handler handler,
                         Access access) {
  return {"PUT", path, access, ReadFrom::kNothing, handler};
}
// A PUT that changes nothing, which tokens for reading may send.
constexpr Route QuestionRoute(absl::string_view path, Handler handler,
                              Access access, bool waits = false) {
  return {"PUT",   path,
          access,  ReadFrom::kNothing,
          handler, {.judges_readers = true, .waits = waits}};
}
// The routes of all parts, for the life of the program.
absl::Span<const Route> WithPosts(
    std::initializer_list<absl::Span<const Route>> parts);

// The result is null when the server has no jobs; `call` is answered then.
server::Jobs* JobsOf(RouteCall& call);

absl::Status NotFound(absl::string_view message);
// validation_failed, as "`what` is not supported yet".
absl::Status NotSupportedYet(absl::string_view what);
// The same if the query has this flag set.
absl::Status RefuseFlag(const RouteCall& call, const std::string& name);
// validation_failed unless `name` is UTF-8, as all text in commands has to be.
absl::Status CheckText(const std::string& name);

// Answers with the status 500 as Nomad does, unless JSON is wanted.
void FailAsServer(Answer& answer, const absl::Status& status);

// Reads a flag of the query. `status` takes the first error.
bool FlagOf(const RouteCall& call, const std::string& name,
            absl::Status* status);

// Reads ?index and ?wait. validation_failed, also for a ?filter.
absl::StatusOr<server::Wait> WaitOf(const RouteCall& call);

// The reply to a wait: it sends what `show` makes, with the headers that Nomad
// has for reads. The caller is judged again, since a wait may outlast a token.
using Shown = absl::StatusOr<HttpResponse>;
server::Reply<uint64_t> AfterWait(
    RouteCall call, absl::AnyInvocable<Shown(const server::Caller&)> show);

// An answer with the index of a change in X-Nomad-Index.
HttpResponse Changed(uint64_t index, std::string body);

// Makes the answer to a read from the tables of `jobs`.
using Show =
    absl::AnyInvocable<absl::StatusOr<HttpResponse>(server::Jobs& jobs)>;
// Waits as ?index, ?wait and ?stale ask, and answers with Nomad's headers.
void AnswerRead(RouteCall call, server::JobTopic topic, Show show);
// The same for an answer that is always `body`.
void AnswerConstant(RouteCall call, server::JobTopic topic,
                    absl::string_view body);

using EncodeOutcome = absl::AnyInvocable<std::string(const jobs::Outcome&)>;
// Carries `command` out, and answers with its index in X-Nomad-Index.
// Nomad words most changes that the state refuses as its own failures, with a
// 500; `refusals` 0 keeps the 400.
void AnswerChange(RouteCall call, jobs::Command command, EncodeOutcome encode,
                  int refusals = 500);
// The same with the answer that all changes of jobs have.
void ChangeJob(RouteCall call, jobs::Command command,
               std::vector<std::string> warnings = {}, int refusals = 500);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_ROUTE_CALLS_H_
