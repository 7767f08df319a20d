#include "jaco/jobs/http/evaluation_json.h"

#include <algorithm>
#include <utility>

#include "jaco/jobs/http/values_json.h"

namespace jaco::net {
namespace {

namespace json = boost::json;

// The maximum number of related evaluations shown in each direction.
constexpr int kRelatedMax = 32;

// Converts the tallies to a JSON object and adds their node counts to `sum`.
template <typename Tallies>
json::value TalliesValue(const Tallies& tallies, uint64_t* sum) {
  if (tallies.empty()) return nullptr;
  json::object object;
  for (const jobs::Tally& tally : tallies) {
    object[tally.name()] = tally.hosts();
    *sum += tally.hosts();
  }
  return object;
}

json::object EvaluationValue(const jobs::Evaluation& evaluation) {
  json::object object{
      {"ID", evaluation.id()},
      {"Namespace", NamespaceText(evaluation.job_id())},
      {"Priority", evaluation.priority()},
      {"Type", jobs::TypeName(evaluation.job_type())},
      {"TriggeredBy", evaluation.trigger()},
      {"JobID", JobIdText(evaluation.job_id())},
      {"JobModifyIndex", evaluation.version_index()},
      {"Status", Text(EvaluationStatusName(evaluation.status()))},
      {"CreateIndex", evaluation.create_index()},
      {"ModifyIndex", evaluation.modify_index()},
      {"CreateTime", UnixNanos(evaluation.create_unix_ms())},
      {"ModifyTime", UnixNanos(evaluation.modify_unix_ms())}};
  const auto add = [&object](const char* name, const std::string& text) {
    if (!text.empty()) object[name] = text;
  };
  add("StatusDescription", evaluation.description());
  add("NodeID", evaluation.host_id());
  add("DeploymentID", evaluation.deployment_id());
  add("PreviousEval", evaluation.previous_id());
  add("BlockedEval", evaluation.blocked_id());
  if (evaluation.wait_until_unix_ms() != 0) {
    object["WaitUntil"] = TimeOrNull(evaluation.wait_until_unix_ms());
  }
  return object;
}

json::array RelatedValue(const jobs::JobTables& tables,
                         const jobs::Evaluation& evaluation) {
  json::array related;
  for (const bool back : {true, false}) {
    const jobs::Evaluation* at = &evaluation;
    for (int steps = 0; steps < kRelatedMax; ++steps) {
      at = tables.FindEvaluation(back ? at->previous_id() : at->blocked_id());
      if (at == nullptr) break;
      related.push_back(EvaluationValue(*at));
    }
  }
  return related;
}

}  // namespace

json::object MetricValue(const jobs::Unplaced& unplaced,
                         absl::string_view pool) {
  uint64_t available = 0;
  uint64_t filtered = 0;
  uint64_t exhausted = 0;
  json::object metric{
      {"NodesEvaluated", unplaced.evaluated()},
      {"NodesInPool", unplaced.hosts()},
      {"NodePool", Text(pool)},
      {"NodesAvailable", TalliesValue(unplaced.datacenters(), &available)},
      {"ConstraintFiltered", TalliesValue(unplaced.constraints(), &filtered)},
      {"DimensionExhausted", TalliesValue(unplaced.exhausted(), &exhausted)},
      {"AllocationTime", 0},
      {"CoalescedFailures", std::max(unplaced.count(), 1U) - 1}};
  metric["NodesFiltered"] = filtered;
  metric["NodesExhausted"] = exhausted;
  for (const char* name : {"ClassFiltered", "ClassExhausted", "QuotaExhausted",
                           "ResourcesExhausted", "Scores", "ScoreMetaData"}) {
    metric[name] = nullptr;
  }
  return metric;
}

std::string EncodeEvaluation(const jobs::JobTables& tables,
                             const jobs::Evaluation& evaluation,
                             bool with_related) {
  json::object object = EvaluationValue(evaluation);
  json::object queued;
  json::object failed;
  const jobs::JobVersion* const current =
      tables.FindCurrent(evaluation.job_id());
  for (const jobs::Unplaced& unplaced : evaluation.unplaced()) {
    queued[unplaced.group()] = unplaced.count();
    failed[unplaced.group()] = MetricValue(
        unplaced,
        current == nullptr ? jobs::kDefaultPool : jobs::PoolOf(current->job()));
  }
  object["QueuedAllocations"] = std::move(queued);
  if (!failed.empty()) object["FailedTGAllocs"] = std::move(failed);
  if (with_related) object["RelatedEvals"] = RelatedValue(tables, evaluation);
  return json::serialize(object);
}

absl::string_view EvaluationStatusName(jobs::EvaluationStatus status) {
  switch (status) {
    case jobs::EVALUATION_STATUS_BLOCKED:
      return "blocked";
    case jobs::EVALUATION_STATUS_COMPLETE:
      return "complete";
    case jobs::EVALUATION_STATUS_CANCELED:
      return "canceled";
    default:
      return "pending";
  }
}

}  // namespace jaco::net
