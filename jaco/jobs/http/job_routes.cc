#include "jaco/jobs/http/job_routes.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/deployment_json.h"
#include "jaco/jobs/http/job_json.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/net/api/protobuf_answer.h"

namespace jaco::net {
namespace {

// ---- Changes.

// Returns the request if its job is valid and matches the ID in the path.
// Otherwise responds with an error and returns nullopt.
std::optional<JobRequest> ValidJobOf(RouteCall& call) {
  auto request = DecodeJobRequest(call.body);
  absl::Status status = request.ok() ? request->unreadable : request.status();
  if (status.ok() && !call.argument.empty() &&
      call.argument != request->registration.job().id()) {
    status =
        MakeError(ErrorCode::kValidationFailed, "Job ID does not match name");
  }
  if (!status.ok()) {
    call.answer.Fail(status);
    return std::nullopt;
  }
  const auto problems = jobs::ValidationErrorsOf(request->registration.job());
  if (problems.empty()) return *std::move(request);
  FailAsServer(call.answer, MakeError(ErrorCode::kValidationFailed,
                                      jobs::DescribeProblems(problems)));
  return std::nullopt;
}

void RegisterJob(RouteCall call) {
  std::optional<JobRequest> request = ValidJobOf(call);
  if (!request) return;
  jobs::Command command;
  *command.mutable_job_register() = std::move(request->registration);
  ChangeJob(std::move(call), std::move(command), std::move(request->warnings));
}

void StopJob(RouteCall call) {
  absl::Status status = CheckText(call.argument);
  jobs::Command command;
  command.mutable_job_stop()->set_job_id(call.argument);
  command.mutable_job_stop()->set_purge(FlagOf(call, "purge", &status));
  if (command.job_stop().purge()) {
    status.Update(CheckAccess(Access::kPurgeJobs, call.caller));
  }
  status.Update(RefuseFlag(call, "no_shutdown_delay"));
  if (!status.ok()) return call.answer.Fail(status);
  ChangeJob(std::move(call), std::move(command));
}

void EvaluateJob(RouteCall call) {
  auto request = DecodeEvaluateRequest(call.body);
  absl::Status status = CheckText(call.argument);
  status.Update(request.status());
  if (!status.ok()) return call.answer.Fail(status);
  request->set_job_id(call.argument);
  jobs::Command command;
  *command.mutable_job_evaluate() = *std::move(request);
  ChangeJob(std::move(call), std::move(command));
}

// ---- Planning, parsing and validating unregistered jobs.

void PlanJob(RouteCall call) {
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  std::optional<JobRequest> request = ValidJobOf(call);
  if (!request) return;
  jobs::Job job = request->registration.job();
  jobs->DryRun(
      std::move(job),
      [jobs, request = *std::move(request), answer = std::move(call.answer)](
          const absl::StatusOr<jobs::DryRunResult>& dry_run) mutable {
        if (!dry_run.ok()) return answer.Fail(dry_run.status());
        const jobs::Job& planned = request.registration.job();
        const jobs::JobVersion* const current =
            jobs->tables().FindCurrent(planned.id());
        const uint64_t index = current == nullptr ? 0 : current->index();
        answer.Send({.body = EncodePlan(*jobs, planned, *dry_run, request.diff,
                                        request.warnings),
                     .headers = {{"X-Nomad-Index", absl::StrCat(index)}}});
      });
}

void ParseJob(RouteCall call) {
  const auto job = DecodeParseRequest(call.body);
  if (!job.ok()) return call.answer.Fail(job.status());
  call.answer.Send({.body = EncodeParsedJob(*job)});
}

void ValidateJob(RouteCall call) {
  const auto request = DecodeJobRequest(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  const std::vector<std::string> problems =
      request->unreadable.ok()
          ? jobs::ValidationErrorsOf(request->registration.job())
          : std::vector{std::string(request->unreadable.message())};
  call.answer.Send({.body = EncodeValidation(problems, request->warnings)});
}

// ---- Reads.

// Supports the two filters that Nomad's CLI uses to find periodic and
// parameterized jobs.
absl::StatusOr<KeepRow> FilterOf(const RouteCall& call) {
  const std::string filter = call.query.First("filter").value_or("");
  if (filter.empty()) return KeepRow();
  const bool periodic = filter == "Periodic is not nil";
  if (!periodic &&
      filter != R"(ParentID == "" and ParameterizedJob is not nil)") {
    return NotSupportedYet(
        absl::StrCat("the `filter` ", QuotedForMessage(filter)));
  }
  return KeepRow(
      [periodic](const jobs::JobTables& tables, const std::string& id) {
        const jobs::JobVersion* const current = tables.FindCurrent(id);
        return current != nullptr &&
               (periodic ? current->job().has_periodic()
                         : current->job().has_parameterized() &&
                               current->job().parent_id().empty());
      });
}

void ListJobs(RouteCall call) {
  absl::Status status;
  const bool meta = FlagOf(call, "meta", &status);
  absl::StatusOr<KeepRow> filter = FilterOf(call);
  status.Update(filter.status());
  if (!status.ok()) return call.answer.Fail(status);
  AnswerList(
      std::move(call), {Topic::kJob}, WholeTable(&jobs::JobTables::jobs),
      [meta](const jobs::JobTables& tables,
             const std::string& id) -> std::optional<std::string> {
        const jobs::JobRecord* const job = tables.FindJob(id);
        if (job == nullptr) return std::nullopt;
        return EncodeJobStub(tables, *job, meta);
      },
      *std::move(filter));
}

// `encode` builds the response body from the tables and the job named in the
// path.
template <typename Encode>
void ShowOfJob(RouteCall call, absl::string_view absent, Encode encode) {
  const std::string id = call.argument;
  AnswerRead(
      std::move(call), {Topic::kJob, id},
      [id, absent, encode](server::Jobs& jobs) -> absl::StatusOr<HttpResponse> {
        const jobs::JobRecord* const job = jobs.tables().FindJob(id);
        if (job == nullptr) return NotFound(absent);
        absl::StatusOr<std::string> body = encode(jobs.tables(), *job);
        if (!body.ok()) return body.status();
        return HttpResponse{.body = *std::move(body)};
      });
}

void ShowJob(RouteCall call) {
  const std::string id = call.argument;
  AnswerRead(std::move(call), {Topic::kJob, id},
             [id](server::Jobs& jobs) -> Shown {
               const jobs::JobRecord* const job = jobs.tables().FindJob(id);
               if (job == nullptr) return NotFound("job not found");
               return HttpResponse{.body = EncodeCurrentJob(jobs, *job)};
             });
}

void ShowScale(RouteCall call) {
  ShowOfJob(std::move(call), "job not found", EncodeScale);
}

void ShowSummary(RouteCall call) {
  ShowOfJob(std::move(call), "job not found", EncodeJobSummary);
}

void ShowVersions(RouteCall call) {
  absl::Status status;
  const bool diffs = FlagOf(call, "diffs", &status);
  if (!status.ok()) return call.answer.Fail(status);
  for (const char* name : {"diff_tag", "diff_version"}) {
    if (call.query.First(name).value_or("").empty()) continue;
    return call.answer.Fail(NotSupportedYet(absl::StrCat("`", name, "`")));
  }
  ShowOfJob(std::move(call), "job versions not found",
            [diffs](const jobs::JobTables& tables, const jobs::JobRecord& job) {
              return EncodeJobVersions(tables, job, diffs);
            });
}

void ShowSubmission(RouteCall call) {
  static constexpr absl::string_view kAbsent = "job source not found";
  const auto number = call.query.Number("version");
  if (!number.ok()) return call.answer.Fail(number.status());
  ShowOfJob(
      std::move(call), kAbsent,
      [number = *number](
          const jobs::JobTables& tables,
          const jobs::JobRecord& job) -> absl::StatusOr<std::string> {
        const uint64_t wanted =
            number.value_or(tables.FindCurrent(job.id())->number());
        const jobs::JobVersion* version = tables.FindVersion(job, wanted);
        if (version == nullptr || version->submission().source().empty()) {
          return NotFound(kAbsent);
        }
        return EncodeSubmission(*version);
      });
}

void ListAllocationsOfJob(RouteCall call) {
  absl::Status status;
  const bool all = FlagOf(call, "all", &status);
  ShowRow stubs = AllocationStubs(call, &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string id = call.argument;
  AnswerList(
      std::move(call), {Topic::kJob, id},
      [id, all](const jobs::JobTables& tables, const ListRange& range) {
        const jobs::JobRecord* const job = tables.FindJob(id);
        const uint64_t since = all || job == nullptr ? 0 : job->create_index();
        std::vector<std::string> ids;
        for (const jobs::Allocation* allocation : tables.AllocationsOf(id)) {
          if (allocation->version_index() < since) continue;
          ids.push_back(allocation->id());
        }
        return CursorOver(std::move(ids), range);
      },
      std::move(stubs));
}

constexpr Route kJobRoutes[] = {
    ReadRoute("/v1/jobs", ListJobs, Access::kListJobs),
    ReadRoute("/v1/node/pool/default/jobs", ListJobs, Access::kListJobs),
    PutRoute("/v1/jobs", RegisterJob, Access::kRegisterJobs),
    ReadOnlyPutRoute("/v1/jobs/parse", ParseJob, Access::kParseJobs),
    ReadOnlyPutRoute("/v1/validate/job", ValidateJob, Access::kReadJobs),
    ReadRoute("/v1/job/{id...}", ShowJob),
    PutRoute("/v1/job/{id...}", RegisterJob, Access::kRegisterJobs),
    {"DELETE", "/v1/job/{id...}", Access::kStopJobs, ReadFrom::kNothing,
     StopJob},
    ReadOnlyPutRoute("/v1/job/{id...}/plan", PlanJob, Access::kPlanJobs),
    PutRoute("/v1/job/{id...}/evaluate", EvaluateJob, Access::kEvaluateJobs),
    ReadRoute("/v1/job/{id...}/allocations", ListAllocationsOfJob),
    ReadRoute("/v1/job/{id...}/summary", ShowSummary),
    ReadRoute("/v1/job/{id...}/versions", ShowVersions),
    ReadRoute("/v1/job/{id...}/submission", ShowSubmission),
    ReadRoute("/v1/job/{id...}/scale", ShowScale, Access::kReadScaling),
};

// ---- Agents.

void ServeAgent(RouteCall call) {
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  jobs::AgentCall request;
  const absl::Status status = ParseMessage(call.body, &request);
  if (!status.ok()) return call.answer.Fail(status);
  jobs->Serve(call.caller, std::move(request),
              AsMessage<jobs::Work>(std::move(call.answer)));
}

constexpr Route kAgentCallRoutes[] = {
    {"POST", "/v1/agent/call", Access::kAgent, ReadFrom::kNothing, ServeAgent},
};

}  // namespace

RouteList JobRoutes() {
  static const absl::Span<const Route> kAll =
      WithPosts({kJobRoutes, RoutesOfAllocations(), RoutesOfDeployments(),
                 RoutesOfEvaluations(), RoutesOfHosts(), RoutesOfJobChanges(),
                 RoutesOfLogs(), RoutesOfCatalog(), RoutesOfSystem()});
  return {&kJobPaths, kAll};
}

RouteList AgentCallRoutes() { return {&kJacoPaths, kAgentCallRoutes}; }

}  // namespace jaco::net
