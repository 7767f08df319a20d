#include <string>
#include <utility>
#include <vector>

#include "jaco/jobs/http/evaluation_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs::http {
namespace {

std::optional<std::string> EvaluationRow(const JobTables& tables,
                                         const std::string& id) {
  const Evaluation* const evaluation = tables.FindEvaluation(id);
  if (evaluation == nullptr) return std::nullopt;
  return EncodeEvaluation(tables, *evaluation, /*with_related=*/false);
}

// Adds the IDs of a job's evaluations, oldest first.
void AddEvaluationsOf(const JobTables& tables, const std::string& job_key,
                      std::vector<std::string>& ids) {
  for (const auto& [key, evaluation] : tables.IndexOfJob(job_key).evaluations) {
    ids.push_back(evaluation->id());
  }
}

OpenList EvaluationsOfJob(const std::string& job_key) {
  return [job_key](const JobTables& tables, const net::ListRange& range) {
    std::vector<std::string> ids;
    AddEvaluationsOf(tables, job_key, ids);
    return CursorOver(std::move(ids), range);
  };
}

// Lists the evaluations of the jobs with this ID in all namespaces.
OpenList EvaluationsOfJobsNamed(const std::string& id) {
  return [id](const JobTables& tables, const net::ListRange& range) {
    std::vector<std::string> ids;
    AddEvaluationsOf(tables, id, ids);
    for (const auto& [name, row] : tables.namespaces()) {
      if (name == kDefaultNamespace) continue;
      AddEvaluationsOf(tables, JobKey(name, id), ids);
    }
    return CursorOver(std::move(ids), range);
  };
}

void ListEvaluations(net::RouteCall call) {
  const std::string job_id = call.query.First("job").value_or("");
  const std::string status = call.query.First("status").value_or("");
  const NamespaceFilter filter(call, server::kReadJobs);
  AnswerList(
      std::move(call), {Topic::kEvaluation},
      job_id.empty() ? WholeTable(&JobTables::evaluations)
                     : EvaluationsOfJobsNamed(job_id),
      EvaluationRow,
      [filter, job_id, status](const JobTables& tables, const std::string& id) {
        const Evaluation* const row = tables.FindEvaluation(id);
        return row != nullptr && filter.HasJob(row->job_id()) &&
               (job_id.empty() || JobIdOf(row->job_id()) == job_id) &&
               (status.empty() ||
                EvaluationStatusName(row->status()) == status);
      });
}

void ListEvaluationsOfJob(net::RouteCall call) {
  const std::string id = call.argument;
  AnswerList(std::move(call), {Topic::kJob, id}, EvaluationsOfJob(id),
             EvaluationRow);
}

void ShowEvaluation(net::RouteCall call) {
  absl::Status status;
  const bool related = net::FlagOf(call, "related", &status);
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
  if (!status.ok()) return call.answer.Fail(status);
  const std::string id = call.argument;
  AnswerRead(std::move(call), {Topic::kEvaluation, id},
             [id, related](Jobs& jobs) -> absl::StatusOr<net::HttpResponse> {
               const Evaluation* const row = jobs.tables().FindEvaluation(id);
               if (row == nullptr) return net::NotFound("eval not found");
               return net::HttpResponse{
                   .body = EncodeEvaluation(jobs.tables(), *row, related)};
             });
}

std::vector<std::string> PlacedBy(const JobTables& tables,
                                  const std::string& id) {
  std::vector<std::string> ids;
  const Evaluation* const evaluation = tables.FindEvaluation(id);
  if (evaluation == nullptr) return ids;
  for (const Allocation* allocation :
       tables.AllocationsOf(evaluation->job_id())) {
    if (allocation->evaluation_id() == id) ids.push_back(allocation->id());
  }
  return ids;
}

void ListAllocationsOfEvaluation(net::RouteCall call) {
  absl::Status status;
  ShowRow stubs = AllocationStubs(call, &status);
  if (!status.ok()) return call.answer.Fail(status);
  const std::string id = call.argument;
  AnswerList(
      std::move(call), {Topic::kEvaluation, id},
      [id](const JobTables& tables, const net::ListRange& range) {
        return CursorOver(PlacedBy(tables, id), range);
      },
      std::move(stubs));
}

constexpr net::Route kEvaluationRoutes[] = {
    net::ReadRoute("/v1/evaluations", ListEvaluations),
    net::ReadRoute("/v1/evaluation/{id}", ShowEvaluation),
    net::ReadRoute("/v1/evaluation/{id}/allocations",
                   ListAllocationsOfEvaluation),
    net::ReadRoute("/v1/job/{id...}/evaluations", OfJob<ListEvaluationsOfJob>),
};

}  // namespace

absl::Span<const net::Route> RoutesOfEvaluations() { return kEvaluationRoutes; }

}  // namespace jaco::jobs::http
