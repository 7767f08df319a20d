#include "jaco/jobs/http/job_routes.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/deployment_json.h"
#include "jaco/jobs/http/image_calls.h"
#include "jaco/jobs/http/job_credentials.h"
#include "jaco/jobs/http/job_json.h"
#include "jaco/jobs/http/job_region.h"
#include "jaco/jobs/http/parse_calls.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/multiregion.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/jobs/state/version_tags.h"
#include "jaco/net/api/protobuf_answer.h"
#include "jaco/net/api/region_routing.h"

namespace jaco::jobs::http {
namespace {

// Shows the credentials in a job only to callers who may submit jobs.
class CredentialPolicy {
 public:
  explicit CredentialPolicy(const net::RouteCall& call)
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

absl::string_view RegionOf(const net::RouteCall& call) {
  return call.Get<server::RequestGate>().region();
}

// Decodes the body and checks the caller's access to the job's namespace. As in
// Nomad, a namespace in the request overrides the job's own. Returns nullopt
// after responding with an error, or if the job belongs to another region.
std::optional<JobRequest> AuthorizedJobOf(net::RouteCall& call) {
  auto request = DecodeJobRequest(call.body, RegionOf(call));
  if (const std::string region =
          request.ok() ? RegionOfJobRequest(call, *request) : "";
      !region.empty()) {
    net::ForwardTo(region, std::move(call.answer));
    return std::nullopt;
  }
  const std::string key = request.ok() ? request->registration.job().id() : "";
  const std::string name_space =
      NamespaceOfRequest(call.query, call.body, NamespaceOf(key));
  absl::Status status = net::CheckAccess(
      call.access, InJob(call.caller, name_space, JobIdOf(key)));
  status.Update(request.status());
  if (!status.ok()) {
    call.answer.Fail(status);
    return std::nullopt;
  }
  request->registration.mutable_job()->set_id(JobKey(name_space, JobIdOf(key)));
  return *std::move(request);
}

// Returns the request if its job is valid and matches the ID in the path.
// Otherwise responds and returns nullopt.
std::optional<JobRequest> ValidJobOf(net::RouteCall& call) {
  std::optional<JobRequest> request = AuthorizedJobOf(call);
  if (!request) return std::nullopt;
  const Job& job = request->registration.job();
  absl::Status status = request->unreadable;
  if (status.ok() && !call.argument.empty() &&
      call.argument != JobIdOf(job.id())) {
    status =
        MakeError(ErrorCode::kValidationFailed, "Job ID does not match name");
  }
  if (!status.ok()) {
    call.answer.Fail(status);
    return std::nullopt;
  }
  if (const auto problems = ValidationErrorsOf(job); !problems.empty()) {
    status =
        MakeError(ErrorCode::kValidationFailed, DescribeProblems(problems));
  } else if (const Jobs* const jobs = JobsOf(call)) {
    status = CheckMultiregionBlock(jobs->tables(), RegionOf(call), job);
  } else {
    return std::nullopt;
  }
  if (status.ok()) return request;
  net::FailAsServer(call.answer, status);
  return std::nullopt;
}

// Like ValidJobOf, with the job as this region would store it.
std::optional<JobRequest> CompleteJobOf(net::RouteCall& call) {
  std::optional<JobRequest> request = ValidJobOf(call);
  if (request) {
    CompleteJob(call.Get<Jobs>(), RegionOf(call),
                *request->registration.mutable_job(), request->warnings);
  }
  return request;
}

void RegisterJob(net::RouteCall call) {
  std::optional<JobRequest> request = ValidJobOf(call);
  if (!request) return;
  if (request->registration.stop()) {
    const std::string& key = request->registration.job().id();
    const absl::Status may =
        CheckJobAccess(net::Access::kStopJobs, call.caller, key);
    if (!may.ok()) return call.answer.Fail(may);
  }
  JobRegister& registration = request->registration;
  if (IsForAllRegions(registration.job()) && !registration.stop()) {
    return RegisterInRegions(std::move(call), std::move(registration),
                             std::move(request->warnings));
  }
  CompleteJob(call.Get<Jobs>(), RegionOf(call), *registration.mutable_job(),
              request->warnings);
  Command command;
  *command.mutable_job_register() = std::move(registration);
  ChangeJob(std::move(call), std::move(command), std::move(request->warnings));
}

void PrepareImages(net::RouteCall call) {
  const std::optional<JobRequest> request = CompleteJobOf(call);
  if (request) AnswerImageQueries(std::move(call), request->registration.job());
}

void StopJob(net::RouteCall call) {
  absl::Status status = net::CheckText(call.argument);
  Command command;
  command.mutable_job_stop()->set_job_id(call.argument);
  command.mutable_job_stop()->set_purge(net::FlagOf(call, "purge", &status));
  if (command.job_stop().purge()) {
    status.Update(
        CheckJobAccess(net::Access::kPurgeJobs, call.caller, call.argument));
  }
  command.mutable_job_stop()->set_no_shutdown_delay(
      net::FlagOf(call, "no_shutdown_delay", &status));
  const bool everywhere =
      !RegionOf(call).empty() && net::FlagOf(call, "global", &status);
  if (!status.ok()) return call.answer.Fail(status);
  if (everywhere && call.Get<Jobs>().SupportsRegions())
    return StopInRegions(std::move(call), command.job_stop());
  ChangeJob(std::move(call), std::move(command));
}

void EvaluateJob(net::RouteCall call) {
  auto request = DecodeEvaluateRequest(call.body);
  absl::Status status = net::CheckText(call.argument);
  status.Update(request.status());
  if (!status.ok()) return call.answer.Fail(status);
  request->set_job_id(call.argument);
  Command command;
  *command.mutable_job_evaluate() = *std::move(request);
  ChangeJob(std::move(call), std::move(command));
}

// ---- Planning, parsing and validating unregistered jobs.

void PlanJob(net::RouteCall call) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  std::optional<JobRequest> request = CompleteJobOf(call);
  if (!request) return;
  if (request->registration.stop()) {
    return call.answer.Fail(net::NotSupportedYet("planning a stopped job"));
  }
  Job job = request->registration.job();
  WarnOfDroppedRegions(jobs->tables(), job, request->warnings);
  if (const absl::Status may = jobs->CheckMaySubmit(call.caller, job);
      !may.ok()) {
    request->warnings.push_back(
        absl::StrCat("this token cannot run the job: ", may.message()));
  }
  const Credentials credentials = CredentialPolicy(call).For(job.id());
  const auto readable = NamespaceFilter::All(call, server::kReadJobs);
  const auto plannable = NamespaceFilter::All(call, server::kPlanJobs);
  jobs->DryRun(
      std::move(job),
      [jobs, credentials, readable, plannable, request = *std::move(request),
       answer = std::move(call.answer)](
          absl::StatusOr<DryRunResult> dry_run) mutable {
        if (!dry_run.ok()) return answer.Fail(dry_run.status());
        const Job& planned = request.registration.job();
        std::erase_if(dry_run->victims, [&](const std::string& id) {
          const Allocation* const victim = jobs->tables().FindAllocation(id);
          return victim != nullptr && !readable.HasJob(victim->job_id()) &&
                 (!plannable.HasJob(victim->job_id()) ||
                  NamespaceOf(victim->job_id()) != NamespaceOf(planned.id()));
        });
        const JobVersion* const current =
            jobs->tables().FindCurrent(planned.id());
        const uint64_t index = current == nullptr ? 0 : current->index();
        answer.Send({.body = EncodePlan(*jobs, planned, *dry_run, request.diff,
                                        request.warnings, credentials),
                     .headers = {{"X-Nomad-Index", absl::StrCat(index)}}});
      });
}

absl::StatusOr<std::string> ParseJob(absl::string_view body) {
  const auto parsed = DecodeParseRequest(body);
  if (!parsed.ok()) return parsed.status();
  return EncodeParsedJob(parsed->job, parsed->shows_namespace,
                         parsed->shows_region);
}

void ValidateJob(net::RouteCall call) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  const auto request = AuthorizedJobOf(call);
  if (!request) return;
  std::vector<std::string> problems =
      request->unreadable.ok()
          ? ValidationErrorsOf(request->registration.job())
          : std::vector{std::string(request->unreadable.message())};
  if (problems.empty()) {
    const Job& job = request->registration.job();
    absl::Status supported = jobs->CheckSupports(job);
    supported.Update(
        CheckMultiregionBlock(jobs->tables(), RegionOf(call), job));
    if (!supported.ok()) problems.emplace_back(supported.message());
  }
  call.answer.Send({.body = EncodeValidation(problems, request->warnings)});
}

// ---- Reads.

// Returns what ?filter sees of a job. A filter could spell out any field, so a
// caller who may only list the job gets its list entry.
ShowRow JobsForFilter(const net::RouteCall& call) {
  return [readable = NamespaceFilter(call, server::kReadJobs)](
             const JobTables& tables, const std::string& id) {
    if (readable.HasJob(id)) return EncodeJob(tables, *tables.FindCurrent(id));
    // Nomad's CLI tests these two fields with `is not nil`.
    return absl::StrReplaceAll(
        EncodeJobStub(tables, *tables.FindJob(id), /*with_meta=*/true),
        {{R"("Periodic":false)", R"("Periodic":null)"},
         {R"("ParameterizedJob":false)", R"("ParameterizedJob":null)"}});
  };
}

// The path's argument selects a node pool.
void ListJobs(net::RouteCall call) {
  absl::Status status;
  const bool meta = net::FlagOf(call, "meta", &status);
  if (!status.ok()) return call.answer.Fail(status);
  OpenList open = JobsIn({call, server::kListJobs});
  ShowRow filtered = JobsForFilter(call);
  KeepRow keep = [pool = call.argument](const JobTables& tables,
                                        const std::string& id) {
    const JobVersion* const current = tables.FindCurrent(id);
    return current != nullptr &&
           (pool.empty() || PoolOf(current->job()) == pool);
  };
  AnswerList(
      std::move(call), {Topic::kJob}, std::move(open),
      [meta](const JobTables& tables,
             const std::string& id) -> std::optional<std::string> {
        const JobRecord* const job = tables.FindJob(id);
        if (job == nullptr) return std::nullopt;
        return EncodeJobStub(tables, *job, meta);
      },
      std::move(keep), std::move(filtered));
}

// `encode` builds the response body from the tables and the job named in the
// path.
template <typename Encode>
void ShowOfJob(net::RouteCall call, absl::string_view absent,
               const Encode& encode) {
  const std::string id = call.argument;
  AnswerRead(
      std::move(call), {Topic::kJob, id},
      [id, absent, encode](Jobs& jobs) -> absl::StatusOr<net::HttpResponse> {
        const JobRecord* const job = jobs.tables().FindJob(id);
        if (job == nullptr) return net::NotFound(absent);
        absl::StatusOr<std::string> body = encode(jobs.tables(), *job);
        if (!body.ok()) return body.status();
        return net::HttpResponse{.body = *std::move(body)};
      });
}

void ShowJob(net::RouteCall call) {
  const CredentialPolicy policy(call);

  const std::string id = call.argument;
  AnswerRead(std::move(call), {Topic::kJob, id},
             [id, policy](Jobs& jobs) -> net::Shown {
               const JobRecord* const job = jobs.tables().FindJob(id);
               if (job == nullptr) return net::NotFound("job not found");
               return net::HttpResponse{
                   .body = EncodeCurrentJob(jobs, *job, policy.For(id))};
             });
}

void ShowScale(net::RouteCall call) {
  ShowOfJob(std::move(call), "job not found", EncodeScale);
}

void ShowSummary(net::RouteCall call) {
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
  ShowOfJob(std::move(call), "job not found", EncodeJobSummary);
}

// Returns the version that ?diff_tag or else ?diff_version names, or null if
// the request has neither.
absl::StatusOr<const JobVersion*> DiffBase(const JobTables& tables,
                                           const JobRecord& job,
                                           const std::string& name,
                                           std::optional<uint64_t> number) {
  if (!name.empty()) {
    const VersionTag* const tag = TagNamed(job, name);
    if (tag != nullptr) return tables.FindVersion(tag->version_index());
    return net::NotFound(
        absl::StrCat("tag ", net::QuotedForMessage(name), " not found"));
  }
  if (!number.has_value()) return nullptr;
  if (const auto* version = tables.FindVersion(job, *number)) return version;
  return net::NotFound(absl::StrCat("version ", *number, " not found"));
}

void ShowVersions(net::RouteCall call) {
  absl::Status status;
  const bool diffs = net::FlagOf(call, "diffs", &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string tag = call.query.First("diff_tag").value_or("");
  const auto number = call.query.Number("diff_version");
  if (!number.ok() && call.query.First("diff_version") != "")
    return call.answer.Fail(number.status());
  const CredentialPolicy policy(call);
  ShowOfJob(std::move(call), "job versions not found",
            [diffs, tag, number = number.value_or(std::nullopt), policy](
                const JobTables& tables,
                const JobRecord& job) -> absl::StatusOr<std::string> {
              const auto base = DiffBase(tables, job, tag, number);
              if (!base.ok()) return base.status();
              return EncodeJobVersions(tables, job, diffs, *base,
                                       policy.For(job.id()));
            });
}

// The files that `jaco apply` stores can have secrets that the job lacks, such
// as build arguments.
bool SourceMayHaveCredentials(const JobVersion& version) {
  return version.submission().format() == "compose-project" ||
         HasCredentials(version.job());
}

void ShowSubmission(net::RouteCall call) {
  static constexpr absl::string_view kAbsent = "job source not found";
  const auto number = call.query.Number("version");
  if (!number.ok()) return call.answer.Fail(number.status());
  AuditRead(call, "inspect", call.argument);
  const CredentialPolicy policy(call);
  ShowOfJob(
      std::move(call), kAbsent,
      [number = *number, policy](const JobTables& tables, const JobRecord& job)
          -> absl::StatusOr<std::string> {
        const uint64_t wanted =
            number.value_or(tables.FindCurrent(job.id())->number());
        const JobVersion* version = tables.FindVersion(job, wanted);
        if (version == nullptr || version->submission().source().empty()) {
          return net::NotFound(kAbsent);
        }
        if (policy.For(job.id()) == Credentials::kHidden &&
            SourceMayHaveCredentials(*version)) {
          return net::NotFound(
              "job source not found: it contains credentials, which this token "
              "may not read");
        }
        return EncodeSubmission(*version);
      });
}

void ListAllocationsOfJob(net::RouteCall call) {
  absl::Status status;
  const bool all = net::FlagOf(call, "all", &status);
  ShowRow stubs = AllocationStubs(call, &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string id = call.argument;
  AnswerList(
      std::move(call), {Topic::kJob, id},
      [id, all](const JobTables& tables, const net::ListRange& range) {
        const JobRecord* const job = tables.FindJob(id);
        const uint64_t since = all || job == nullptr ? 0 : job->create_index();
        std::vector<std::string> ids;
        for (const Allocation* allocation : tables.AllocationsOf(id)) {
          if (allocation->version_index() < since) continue;
          ids.push_back(allocation->id());
        }
        return CursorOver(std::move(ids), range);
      },
      std::move(stubs));
}

constexpr net::Route kJobRoutes[] = {
    net::ReadRoute("/v1/jobs", ListJobs, net::Access::kListJobs),
    net::ReadRoute("/v1/node/pool/{name}/jobs", ListJobs,
                   net::Access::kListJobs),
    net::PutRoute("/v1/jobs", RegisterJob, net::Access::kRegisterJobs),
    net::PutRoute("/v1/jobs/images", PrepareImages, net::Access::kRegisterJobs),
    net::ReadOnlyPutRoute("/v1/jobs/parse", AnswerParsed<ParseJob>,
                          net::Access::kParseJobs),
    net::ReadOnlyPutRoute("/v1/validate/job", ValidateJob,
                          net::Access::kReadJobs),
    net::ReadRoute("/v1/job/{id...}", OfJob<ShowJob>),
    net::PutRoute("/v1/job/{id...}", RegisterJob, net::Access::kRegisterJobs),
    {"DELETE", "/v1/job/{id...}", net::Access::kStopJobs,
     net::ReadFrom::kNothing, OfJob<StopJob>},
    net::ReadOnlyPutRoute("/v1/job/{id...}/plan", PlanJob,
                          net::Access::kPlanJobs),
    net::PutRoute("/v1/job/{id...}/evaluate", OfJob<EvaluateJob>,
                  net::Access::kEvaluateJobs),
    net::ReadRoute("/v1/job/{id...}/allocations", OfJob<ListAllocationsOfJob>),
    net::ReadRoute("/v1/job/{id...}/summary", OfJob<ShowSummary>),
    net::ReadRoute("/v1/job/{id...}/versions", OfJob<ShowVersions>),
    net::ReadRoute("/v1/job/{id...}/submission", OfJob<ShowSubmission>),
    net::ReadRoute("/v1/job/{id...}/scale", OfJob<ShowScale>,
                   net::Access::kReadScaling),
};

// ---- Agents.

void ServeAgent(net::RouteCall call) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  AgentCall request;
  const absl::Status status = net::ParseMessage(call.body, &request);
  if (!status.ok()) return call.answer.Fail(status);
  jobs->Serve(call.caller, std::move(request),
              net::AsMessage<Work>(std::move(call.answer)));
}

constexpr net::Route kAgentCallRoutes[] = {
    {"POST", "/v1/agent/call", net::Access::kAgent, net::ReadFrom::kNothing,
     ServeAgent},
};

}  // namespace

net::RouteList JobRoutes() {
  static const absl::Span<const net::Route> kAll = net::WithPosts(
      {kJobRoutes, RoutesOfAllocations(), RoutesOfDeployments(),
       RoutesOfEvaluations(), RoutesOfHosts(), RoutesOfJobChanges(),
       RoutesOfLogs(), RoutesOfInspection(), RoutesOfCatalog(),
       RoutesOfSystem(), RoutesOfImports(), RoutesOfNamespaces(),
       RoutesOfVolumes(), RoutesOfUploads(), RoutesOfIngress(),
       RoutesOfLabels(), RoutesOfScaling(), RoutesOfCopies()});
  return {&net::kJobPaths, kAll};
}

net::RouteList AgentCallRoutes() {
  return {&net::kJacoPaths, kAgentCallRoutes};
}

}  // namespace jaco::jobs::http
