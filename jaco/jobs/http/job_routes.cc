#include "jaco/jobs/http/job_routes.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/consul/consul_warning.h"
#include "jaco/jobs/http/deployment_json.h"
#include "jaco/jobs/http/job_credentials.h"
#include "jaco/jobs/http/job_json.h"
#include "jaco/jobs/http/parse_calls.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/jobs/state/version_tags.h"
#include "jaco/net/api/protobuf_answer.h"

namespace jaco::net {
namespace {

// Shows the credentials in a job only to callers who may submit jobs.
class CredentialPolicy {
 public:
  explicit CredentialPolicy(const RouteCall& call)
      : writable_(NamespaceFilter::All(call, server::kRegisterJobs)),
        read_only_(call.caller.read_only) {}

  Credentials For(absl::string_view job_key) const {
    return !read_only_ && writable_.HasJob(job_key) ? Credentials::kShown
                                                    : Credentials::kHidden;
  }

 private:
  NamespaceFilter writable_;
  bool read_only_;
};

// ---- Changes.

// Decodes the body and checks the caller's access to the job's namespace. As in
// Nomad, a namespace in the request overrides the job's own.
absl::StatusOr<JobRequest> AuthorizedJobOf(const RouteCall& call) {
  auto request = DecodeJobRequest(call.body);
  const std::string key = request.ok() ? request->registration.job().id() : "";
  const std::string name_space =
      NamespaceOfRequest(call.query, call.body, jobs::NamespaceOf(key));
  const absl::Status may = CheckAccess(
      call.access, InJob(call.caller, name_space, jobs::JobIdOf(key)));
  if (!may.ok()) return may;
  if (request.ok()) {
    request->registration.mutable_job()->set_id(
        jobs::JobKey(name_space, jobs::JobIdOf(key)));
  }
  return request;
}

// Returns the request if its job is valid and matches the ID in the path.
// Otherwise responds with an error and returns nullopt.
std::optional<JobRequest> ValidJobOf(RouteCall& call) {
  auto request = AuthorizedJobOf(call);
  absl::Status status = request.ok() ? request->unreadable : request.status();
  if (status.ok() && !call.argument.empty() &&
      call.argument != jobs::JobIdOf(request->registration.job().id())) {
    status =
        MakeError(ErrorCode::kValidationFailed, "Job ID does not match name");
  }
  if (!status.ok()) {
    call.answer.Fail(status);
    return std::nullopt;
  }
  const auto problems = jobs::ValidationErrorsOf(request->registration.job());
  if (problems.empty()) {
    server::Jobs* const jobs = JobsOf(call);
    if (jobs == nullptr) return std::nullopt;
    if (jobs->DropUnsupported(*request->registration.mutable_job())) {
      request->warnings.emplace_back(
          "some settings, such as memory_max and the meta of services, have no "
          "effect until all servers are upgraded and the job is submitted "
          "again");
    }
    auto warning = ConsulWarning(jobs->tables(), request->registration.job());
    if (warning) request->warnings.push_back(*std::move(warning));
    return *std::move(request);
  }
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
    status.Update(
        CheckJobAccess(Access::kPurgeJobs, call.caller, call.argument));
  }
  command.mutable_job_stop()->set_no_shutdown_delay(
      FlagOf(call, "no_shutdown_delay", &status));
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
  const Credentials credentials = CredentialPolicy(call).For(job.id());
  const auto readable = NamespaceFilter::All(call, server::kReadJobs);
  const auto plannable = NamespaceFilter::All(call, server::kPlanJobs);
  jobs->DryRun(
      std::move(job),
      [jobs, credentials, readable, plannable, request = *std::move(request),
       answer = std::move(call.answer)](
          absl::StatusOr<jobs::DryRunResult> dry_run) mutable {
        if (!dry_run.ok()) return answer.Fail(dry_run.status());
        const jobs::Job& planned = request.registration.job();
        std::erase_if(dry_run->victims, [&](const std::string& id) {
          const jobs::Allocation* const victim =
              jobs->tables().FindAllocation(id);
          return victim != nullptr && !readable.HasJob(victim->job_id()) &&
                 (!plannable.HasJob(victim->job_id()) ||
                  jobs::NamespaceOf(victim->job_id()) !=
                      jobs::NamespaceOf(planned.id()));
        });
        const jobs::JobVersion* const current =
            jobs->tables().FindCurrent(planned.id());
        const uint64_t index = current == nullptr ? 0 : current->index();
        answer.Send({.body = EncodePlan(*jobs, planned, *dry_run, request.diff,
                                        request.warnings, credentials),
                     .headers = {{"X-Nomad-Index", absl::StrCat(index)}}});
      });
}

absl::StatusOr<std::string> ParseJob(absl::string_view body) {
  const auto job = DecodeParseRequest(body);
  if (!job.ok()) return job.status();
  return EncodeParsedJob(*job);
}

void ValidateJob(RouteCall call) {
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  const auto request = AuthorizedJobOf(call);
  if (!request.ok()) return call.answer.Fail(request.status());
  std::vector<std::string> problems =
      request->unreadable.ok()
          ? jobs::ValidationErrorsOf(request->registration.job())
          : std::vector{std::string(request->unreadable.message())};
  if (problems.empty()) {
    const absl::Status supported =
        jobs->CheckSupports(request->registration.job());
    if (!supported.ok()) problems.emplace_back(supported.message());
  }
  call.answer.Send({.body = EncodeValidation(problems, request->warnings)});
}

// ---- Reads.

// Returns what ?filter sees of a job. A filter could spell out any field, so a
// caller who may only list the job gets its list entry.
ShowRow JobsForFilter(const RouteCall& call) {
  return [readable = NamespaceFilter(call, server::kReadJobs)](
             const jobs::JobTables& tables, const std::string& id) {
    if (readable.HasJob(id)) return EncodeJob(tables, *tables.FindCurrent(id));
    // Nomad's CLI tests these two fields with `is not nil`.
    return absl::StrReplaceAll(
        EncodeJobStub(tables, *tables.FindJob(id), /*with_meta=*/true),
        {{R"("Periodic":false)", R"("Periodic":null)"},
         {R"("ParameterizedJob":false)", R"("ParameterizedJob":null)"}});
  };
}

// The path's argument selects a node pool.
void ListJobs(RouteCall call) {
  absl::Status status;
  const bool meta = FlagOf(call, "meta", &status);
  if (!status.ok()) return call.answer.Fail(status);
  OpenList open = JobsIn({call, server::kListJobs});
  ShowRow filtered = JobsForFilter(call);
  KeepRow keep = [pool = call.argument](const jobs::JobTables& tables,
                                        const std::string& id) {
    const jobs::JobVersion* const current = tables.FindCurrent(id);
    return current != nullptr &&
           (pool.empty() || jobs::PoolOf(current->job()) == pool);
  };
  AnswerList(
      std::move(call), {Topic::kJob}, std::move(open),
      [meta](const jobs::JobTables& tables,
             const std::string& id) -> std::optional<std::string> {
        const jobs::JobRecord* const job = tables.FindJob(id);
        if (job == nullptr) return std::nullopt;
        return EncodeJobStub(tables, *job, meta);
      },
      std::move(keep), std::move(filtered));
}

// `encode` builds the response body from the tables and the job named in the
// path.
template <typename Encode>
void ShowOfJob(RouteCall call, absl::string_view absent, const Encode& encode) {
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
  const CredentialPolicy policy(call);

  const std::string id = call.argument;
  AnswerRead(std::move(call), {Topic::kJob, id},
             [id, policy](server::Jobs& jobs) -> Shown {
               const jobs::JobRecord* const job = jobs.tables().FindJob(id);
               if (job == nullptr) return NotFound("job not found");
               return HttpResponse{
                   .body = EncodeCurrentJob(jobs, *job, policy.For(id))};
             });
}

void ShowScale(RouteCall call) {
  ShowOfJob(std::move(call), "job not found", EncodeScale);
}

void ShowSummary(RouteCall call) {
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
  ShowOfJob(std::move(call), "job not found", EncodeJobSummary);
}

// Returns the version that ?diff_tag or else ?diff_version names, or null if
// the request has neither.
absl::StatusOr<const jobs::JobVersion*> DiffBase(
    const jobs::JobTables& tables, const jobs::JobRecord& job,
    const std::string& name, std::optional<uint64_t> number) {
  if (!name.empty()) {
    const jobs::VersionTag* const tag = jobs::TagNamed(job, name);
    if (tag != nullptr) return tables.FindVersion(tag->version_index());
    return NotFound(absl::StrCat("tag ", QuotedForMessage(name), " not found"));
  }
  if (!number.has_value()) return nullptr;
  if (const auto* version = tables.FindVersion(job, *number)) return version;
  return NotFound(absl::StrCat("version ", *number, " not found"));
}

void ShowVersions(RouteCall call) {
  absl::Status status;
  const bool diffs = FlagOf(call, "diffs", &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string tag = call.query.First("diff_tag").value_or("");
  const auto number = call.query.Number("diff_version");
  if (!number.ok() && call.query.First("diff_version") != "")
    return call.answer.Fail(number.status());
  const CredentialPolicy policy(call);
  ShowOfJob(std::move(call), "job versions not found",
            [diffs, tag, number = number.value_or(std::nullopt), policy](
                const jobs::JobTables& tables,
                const jobs::JobRecord& job) -> absl::StatusOr<std::string> {
              const auto base = DiffBase(tables, job, tag, number);
              if (!base.ok()) return base.status();
              return EncodeJobVersions(tables, job, diffs, *base,
                                       policy.For(job.id()));
            });
}

void ShowSubmission(RouteCall call) {
  static constexpr absl::string_view kAbsent = "job source not found";
  const auto number = call.query.Number("version");
  if (!number.ok()) return call.answer.Fail(number.status());
  AuditRead(call, "inspect", call.argument);
  const CredentialPolicy policy(call);
  ShowOfJob(
      std::move(call), kAbsent,
      [number = *number, policy](
          const jobs::JobTables& tables,
          const jobs::JobRecord& job) -> absl::StatusOr<std::string> {
        const uint64_t wanted =
            number.value_or(tables.FindCurrent(job.id())->number());
        const jobs::JobVersion* version = tables.FindVersion(job, wanted);
        if (version == nullptr || version->submission().source().empty()) {
          return NotFound(kAbsent);
        }
        if (policy.For(job.id()) == Credentials::kHidden &&
            HasCredentials(version->job())) {
          return NotFound(
              "job source not found: it contains credentials, which this token "
              "may not read");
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
    ReadRoute("/v1/node/pool/{name}/jobs", ListJobs, Access::kListJobs),
    PutRoute("/v1/jobs", RegisterJob, Access::kRegisterJobs),
    ReadOnlyPutRoute("/v1/jobs/parse", AnswerParsed<ParseJob>,
                     Access::kParseJobs),
    ReadOnlyPutRoute("/v1/validate/job", ValidateJob, Access::kReadJobs),
    ReadRoute("/v1/job/{id...}", OfJob<ShowJob>),
    PutRoute("/v1/job/{id...}", RegisterJob, Access::kRegisterJobs),
    {"DELETE", "/v1/job/{id...}", Access::kStopJobs, ReadFrom::kNothing,
     OfJob<StopJob>},
    ReadOnlyPutRoute("/v1/job/{id...}/plan", PlanJob, Access::kPlanJobs),
    PutRoute("/v1/job/{id...}/evaluate", OfJob<EvaluateJob>,
             Access::kEvaluateJobs),
    ReadRoute("/v1/job/{id...}/allocations", OfJob<ListAllocationsOfJob>),
    ReadRoute("/v1/job/{id...}/summary", OfJob<ShowSummary>),
    ReadRoute("/v1/job/{id...}/versions", OfJob<ShowVersions>),
    ReadRoute("/v1/job/{id...}/submission", OfJob<ShowSubmission>),
    ReadRoute("/v1/job/{id...}/scale", OfJob<ShowScale>, Access::kReadScaling),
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
                 RoutesOfLogs(), RoutesOfInspection(), RoutesOfCatalog(),
                 RoutesOfSystem(), RoutesOfNamespaces(), RoutesOfVolumes(),
                 RoutesOfUploads(), RoutesOfIngress(), RoutesOfLabels(),
                 RoutesOfScaling()});
  return {&kJobPaths, kAll};
}

RouteList AgentCallRoutes() { return {&kJacoPaths, kAgentCallRoutes}; }

}  // namespace jaco::net
