#include <string>
#include <utility>
#include <vector>

#include "jaco/base/uuid.h"
#include "jaco/jobs/http/changes_json.h"
#include "jaco/jobs/http/deployment_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::net {
namespace {

constexpr absl::string_view kNoDeployment = "deployment not found";

std::optional<std::string> DeploymentRow(const jobs::JobTables& tables,
                                         const std::string& id) {
  const jobs::Deployment* const deployment = tables.FindDeployment(id);
  if (deployment == nullptr) return std::nullopt;
  return EncodeDeployment(tables, *deployment);
}

void ListDeployments(RouteCall call) {
  KeepRow keep =
      RowsIn({call, server::kReadJobs}, &jobs::JobTables::FindDeployment);
  AnswerList(std::move(call), {Topic::kDeployment},
             WholeTable(&jobs::JobTables::deployments), DeploymentRow,
             std::move(keep));
}

void ShowDeployment(RouteCall call) {
  const std::string id = call.argument;
  AnswerRead(std::move(call), {Topic::kDeployment, id},
             // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
             [id](server::Jobs& jobs) -> Shown {
               auto row = DeploymentRow(jobs.tables(), id);
               if (!row) return NotFound(kNoDeployment);
               return HttpResponse{.body = *std::move(row)};
             });
}

std::vector<std::string> AllocationsIn(const jobs::JobTables& tables,
                                       const std::string& id) {
  std::vector<std::string> ids;
  const jobs::Deployment* const deployment = tables.FindDeployment(id);
  if (deployment == nullptr) return ids;
  for (const jobs::Allocation* allocation :
       tables.AllocationsOf(deployment->job_id())) {
    if (allocation->deployment_id() == id) ids.push_back(allocation->id());
  }
  return ids;
}

void ListAllocationsOfDeployment(RouteCall call) {
  absl::Status status;
  ShowRow stubs = AllocationStubs(call, &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string id = call.argument;
  AnswerList(
      std::move(call), {Topic::kDeployment, id},
      [id](const jobs::JobTables& tables, const ListRange& range) {
        return CursorOver(AllocationsIn(tables, id), range);
      },
      std::move(stubs));
}

// Returns the IDs of the job's deployments, newest first. With `all`, includes
// those of earlier jobs with the same ID.
std::vector<std::string> DeploymentsOf(const jobs::JobTables& tables,
                                       const std::string& job_id, bool all) {
  const jobs::JobRecord* const job = tables.FindJob(job_id);
  const uint64_t since = all || job == nullptr ? 0 : job->create_index();
  std::vector<std::string> ids;
  const auto& deployments = tables.IndexOfJob(job_id).deployments;
  for (auto it = deployments.rbegin();
       it != deployments.rend() && it->first >= since; ++it) {
    ids.push_back(it->second->id());
  }
  return ids;
}

void ListDeploymentsOfJob(RouteCall call) {
  absl::Status status;
  const bool all = FlagOf(call, "all", &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string id = call.argument;
  AnswerList(
      std::move(call), {Topic::kJob, id},
      [id, all](const jobs::JobTables& tables, const ListRange& range) {
        return CursorOver(DeploymentsOf(tables, id, all), range);
      },
      DeploymentRow);
}

void ShowLatestOfJob(RouteCall call) {
  const std::string id = call.argument;
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
  AnswerRead(std::move(call), {Topic::kJob, id}, [id](server::Jobs& jobs) {
    const auto ids = DeploymentsOf(jobs.tables(), id, /*all=*/false);
    return HttpResponse{
        .body = DeploymentRow(jobs.tables(), ids.empty() ? "" : ids.front())
                    .value_or("null")};
  });
}

template <DecodeChange kDecode>
void Change(RouteCall call) {
  if (!IsUuid(call.argument)) {
    return call.answer.Fail(NotFound(kNoDeployment));
  }
  auto command = kDecode(call.argument, call.body);
  if (!command.ok()) return call.answer.Fail(command.status());
  AnswerChange(std::move(call), *std::move(command), EncodeDeploymentOutcome);
}

constexpr Route kRoutes[] = {
    ReadRoute("/v1/deployments", ListDeployments),
    ReadRoute("/v1/deployment/{id}", ShowDeployment),
    ReadRoute("/v1/deployment/allocations/{id}", ListAllocationsOfDeployment),
    ReadRoute("/v1/job/{id...}/deployment", OfJob<ShowLatestOfJob>),
    ReadRoute("/v1/job/{id...}/deployments", OfJob<ListDeploymentsOfJob>),
    PutRoute("/v1/deployment/fail/{id}",
             OfRow<Topic::kDeployment, Change<DecodeFail>>,
             Access::kFailDeployments),
    PutRoute("/v1/deployment/pause/{id}",
             OfRow<Topic::kDeployment, Change<DecodePause>>,
             Access::kPauseDeployments),
    PutRoute("/v1/deployment/promote/{id}",
             OfRow<Topic::kDeployment, Change<DecodePromote>>,
             Access::kPromoteDeployments),
    PutRoute("/v1/deployment/allocation-health/{id}",
             OfRow<Topic::kDeployment, Change<DecodeVerdicts>>,
             Access::kSetAllocationHealth),
};

}  // namespace

absl::Span<const Route> RoutesOfDeployments() { return kRoutes; }

}  // namespace jaco::net
