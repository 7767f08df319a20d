#include "jaco/jobs/http/job_region.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/job_advice.h"
#include "jaco/jobs/http/job_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/multiregion.h"
#include "jaco/jobs/service/job_claims.h"
#include "jaco/jobs/service/multiregion_jobs.h"
#include "jaco/net/api/region_routing.h"

namespace jaco::jobs::http {
namespace {

// A job from before the cluster became a region stays as it is until it
// changes. It keeps the subjects of its identities until it is stopped, because
// Vault roles may be bound to them.
void AssignRegion(const JobTables& tables, absl::string_view region, Job& job) {
  const JobVersion* const current = tables.FindCurrent(job.id());
  if (current != nullptr && !current->stop()) {
    const Job& before = current->job();
    job.set_region(before.region());
    if (!before.is_in_region() &&
        job.SerializeAsString() == before.SerializeAsString())
      return;
    job.set_keeps_global_subject(!before.is_in_region() ||
                                 before.keeps_global_subject());
  }
  job.set_region(std::string(region));
  job.set_is_in_region(true);
}

server::Reply<MultiregionJobs::Result> AnswerWithResult(
    net::Answer answer, std::vector<std::string> warnings) {
  return [answer = std::move(answer), warnings = std::move(warnings)](
             const absl::StatusOr<MultiregionJobs::Result>& result) mutable {
    if (!result.ok()) return FailChange(answer, result.status(), 500);
    for (const std::string& warning : result->warnings) {
      if (std::ranges::count(warnings, warning) == 0)
        warnings.push_back(warning);
    }
    boost::json::value body =
        boost::json::parse(EncodeJobOutcome(result->outcome, warnings));
    boost::json::object& ids =
        body.as_object()["RegionEvalIDs"].emplace_object();
    for (const auto& [region, id] : result->evaluation_ids) ids[region] = id;
    answer.Send(
        net::Changed(result->outcome.index(), boost::json::serialize(body)));
  };
}

}  // namespace

// The router has already sent away a request whose query names another region.
std::string RegionOfJobRequest(const net::RouteCall& call,
                               const JobRequest& request) {
  const auto& gate = call.Get<server::RequestGate>();
  if (gate.region().empty()) return "";
  const Job& job = request.registration.job();
  if (IsForAllRegions(job) && !job.multiregion().regions().empty()) {
    if (FindRegion(job, gate.region()) != nullptr) return "";
    return job.multiregion().regions(0).name();
  }
  if (!call.query.First("region").value_or("").empty() ||
      net::IsRegionOfLocalJob(gate, request.region))
    return "";
  return request.region;
}

absl::Status CheckMultiregionBlock(const JobTables& tables,
                                   absl::string_view region, const Job& job) {
  if (region.empty() && job.has_multiregion()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "a multiregion job needs servers with the setting "
                     "`region`, and this cluster has none");
  }
  if (job.has_multiregion() && !IsForAllRegions(job) &&
      (job.region() != region || FindRegion(job, region) == nullptr)) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("the job is not the copy of a multiregion job for region ",
                     region, "; submit the original file, without `region`"));
  }
  const JobRecord* const known = tables.FindJob(job.id());
  if (job.has_multiregion() || known == nullptr ||
      known->rollout().regions_size() < 2 ||
      tables.FindCurrent(job.id())->stop())
    return absl::OkStatus();
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("job \"", JobIdOf(job.id()),
                   "\" also runs in other regions, but this version has no "
                   "multiregion block; list the regions that should keep the "
                   "job, or stop it first with `jaco job stop --global`"));
}

void CompleteJob(const Jobs& jobs, absl::string_view region, Job& job,
                 std::vector<std::string>& warnings) {
  if (job.has_multiregion() && !IsForAllRegions(job)) {
    warnings.push_back(
        absl::StrCat("this is the copy of a multiregion job for ", region,
                     ", so no other region is changed"));
  }
  if (const Multiregion::Region* const own = FindRegion(job, region))
    job = CopyForRegion(job, *own);
  if (jobs.DropUnsupported(job)) {
    warnings.emplace_back(
        "some settings, such as memory_max and the meta of services, have no "
        "effect until all servers are upgraded and the job is submitted again");
  }
  AdaptToGrants(jobs.tables(), job);
  ApplyTags(jobs.tables(), job, warnings);
  AddJobWarnings(jobs.tables(), job, warnings);
  if (!region.empty() && jobs.SupportsRegions())
    AssignRegion(jobs.tables(), region, job);
}

void WarnOfDroppedRegions(const JobTables& tables, const Job& job,
                          std::vector<std::string>& warnings) {
  const JobRecord* const known = tables.FindJob(job.id());
  if (known == nullptr || !job.has_multiregion()) return;
  for (const std::string& name : known->rollout().regions()) {
    if (FindRegion(job, name) != nullptr) continue;
    warnings.push_back(
        absl::StrCat("region ", name,
                     " is no longer listed, so the job will be stopped there"));
  }
}

void RegisterInRegions(net::RouteCall call, JobRegister request,
                       std::vector<std::string> warnings) {
  auto* const service = call.services().Find<MultiregionJobs>();
  if (service == nullptr) return call.answer.Fail(net::NoService());
  service->Register(
      call.caller, std::move(request),
      AnswerWithResult(std::move(call.answer), std::move(warnings)));
}

void StopInRegions(net::RouteCall call, JobStop request) {
  auto* const service = call.services().Find<MultiregionJobs>();
  if (service == nullptr) return call.answer.Fail(net::NoService());
  service->Stop(call.caller, std::move(request),
                AnswerWithResult(std::move(call.answer), {}));
}

}  // namespace jaco::jobs::http
