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

namespace jaco::jobs::http {
namespace {

constexpr absl::string_view kNoDeployment = "deployment not found";

std::optional<std::string> DeploymentRow(const JobTables& tables,
                                         const std::string& id) {
  const Deployment* const deployment = tables.FindDeployment(id);
  if (deployment == nullptr) return std::nullopt;
  return EncodeDeployment(tables, *deployment);
}

void ListDeployments(net::RouteCall call) {
  KeepRow keep = RowsIn({call, server::kReadJobs}, &JobTables::FindDeployment);
  AnswerList(std::move(call), {Topic::kDeployment},
             WholeTable(&JobTables::deployments), DeploymentRow,
             std::move(keep));
}

void ShowDeployment(net::RouteCall call) {
  const std::string id = call.argument;
  AnswerRead(std::move(call), {Topic::kDeployment, id},
             // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
             [id](Jobs& jobs) -> net::Shown {
               auto row = DeploymentRow(jobs.tables(), id);
               if (!row) return net::NotFound(kNoDeployment);
               return net::HttpResponse{.body = *std::move(row)};
             });
}

std::vector<std::string> AllocationsIn(const JobTables& tables,
                                       const std::string& id) {
  std::vector<std::string> ids;
  const Deployment* const deployment = tables.FindDeployment(id);
  if (deployment == nullptr) return ids;
  for (const Allocation* allocation :
       tables.AllocationsOf(deployment->job_id())) {
    if (allocation->deployment_id() == id) ids.push_back(allocation->id());
  }
  return ids;
}

void ListAllocationsOfDeployment(net::RouteCall call) {
  absl::Status status;
  ShowRow stubs = AllocationStubs(call, &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string id = call.argument;
  AnswerList(
      std::move(call), {Topic::kDeployment, id},
      [id](const JobTables& tables, const net::ListRange& range) {
        return CursorOver(AllocationsIn(tables, id), range);
      },
      std::move(stubs));
}

// Returns the IDs of the job's deployments, newest first. With `all`, includes
// those of earlier jobs with the same ID.
std::vector<std::string> DeploymentsOf(const JobTables& tables,
                                       const std::string& job_id, bool all) {
  const JobRecord* const job = tables.FindJob(job_id);
  const uint64_t since = all || job == nullptr ? 0 : job->create_index();
  std::vector<std::string> ids;
  const auto& deployments = tables.IndexOfJob(job_id).deployments;
  for (auto it = deployments.rbegin();
       it != deployments.rend() && it->first >= since; ++it) {
    ids.push_back(it->second->id());
  }
  return ids;
}

void ListDeploymentsOfJob(net::RouteCall call) {
  absl::Status status;
  const bool all = net::FlagOf(call, "all", &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string id = call.argument;
  AnswerList(
      std::move(call), {Topic::kJob, id},
      [id, all](const JobTables& tables, const net::ListRange& range) {
        return CursorOver(DeploymentsOf(tables, id, all), range);
      },
      DeploymentRow);
}

void ShowLatestOfJob(net::RouteCall call) {
  const std::string id = call.argument;
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
  AnswerRead(std::move(call), {Topic::kJob, id}, [id](Jobs& jobs) {
    const auto ids = DeploymentsOf(jobs.tables(), id, /*all=*/false);
    return net::HttpResponse{
        .body = DeploymentRow(jobs.tables(), ids.empty() ? "" : ids.front())
                    .value_or("null")};
  });
}

template <DecodeChange kDecode>
void Change(net::RouteCall call) {
  if (!IsUuid(call.argument)) {
    return call.answer.Fail(net::NotFound(kNoDeployment));
  }
  auto command = kDecode(call.argument, call.body);
  if (!command.ok()) return call.answer.Fail(command.status());
  AnswerChange(std::move(call), *std::move(command), EncodeDeploymentOutcome);
}

constexpr net::Route kRoutes[] = {
    net::ReadRoute("/v1/deployments", ListDeployments),
    net::ReadRoute("/v1/deployment/{id}", ShowDeployment),
    net::ReadRoute("/v1/deployment/allocations/{id}",
                   ListAllocationsOfDeployment),
    net::ReadRoute("/v1/job/{id...}/deployment", OfJob<ShowLatestOfJob>),
    net::ReadRoute("/v1/job/{id...}/deployments", OfJob<ListDeploymentsOfJob>),
    net::PutRoute("/v1/deployment/fail/{id}",
                  OfRow<Topic::kDeployment, Change<DecodeFail>>,
                  net::Access::kFailDeployments),
    net::PutRoute("/v1/deployment/pause/{id}",
                  OfRow<Topic::kDeployment, Change<DecodePause>>,
                  net::Access::kPauseDeployments),
    net::PutRoute("/v1/deployment/unblock/{id}",
                  OfRow<Topic::kDeployment, Change<DecodeUnblock>>,
                  net::Access::kUnblockDeployments),
    net::PutRoute("/v1/deployment/promote/{id}",
                  OfRow<Topic::kDeployment, Change<DecodePromote>>,
                  net::Access::kPromoteDeployments),
    net::PutRoute("/v1/deployment/allocation-health/{id}",
                  OfRow<Topic::kDeployment, Change<DecodeVerdicts>>,
                  net::Access::kSetAllocationHealth),
};

}  // namespace

absl::Span<const net::Route> RoutesOfDeployments() { return kRoutes; }

}  // namespace jaco::jobs::http
