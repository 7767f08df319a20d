#include "jaco/jobs/http/evaluation_json.h"

#include <algorithm>
#include <utility>

#include "jaco/jobs/http/values_json.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

// The maximum number of related evaluations shown in each direction.
constexpr int kRelatedMax = 32;

// Converts the tallies to a JSON object and adds their node counts to `sum`.
template <typename Tallies>
json::value TalliesValue(const Tallies& tallies, uint64_t* sum) {
  if (tallies.empty()) return nullptr;
  json::object object;
  for (const Tally& tally : tallies) {
    object[tally.name()] = tally.hosts();
    *sum += tally.hosts();
  }
  return object;
}

json::object EvaluationValue(const Evaluation& evaluation) {
  json::object object{
      {"ID", evaluation.id()},
      {"Namespace", NamespaceText(evaluation.job_id())},
      {"Priority", evaluation.priority()},
      {"Type", TypeName(evaluation.job_type())},
      {"TriggeredBy", evaluation.trigger()},
      {"JobID", JobIdText(evaluation.job_id())},
      {"JobModifyIndex", evaluation.version_index()},
      {"Status", net::Text(EvaluationStatusName(evaluation.status()))},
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

json::array RelatedValue(const JobTables& tables,
                         const Evaluation& evaluation) {
  json::array related;
  for (const bool back : {true, false}) {
    const Evaluation* at = &evaluation;
    for (int steps = 0; steps < kRelatedMax; ++steps) {
      at = tables.FindEvaluation(back ? at->previous_id() : at->blocked_id());
      if (at == nullptr) break;
      related.push_back(EvaluationValue(*at));
    }
  }
  return related;
}

}  // namespace

json::object MetricValue(const Unplaced& unplaced, absl::string_view pool) {
  uint64_t available = 0;
  uint64_t filtered = 0;
  uint64_t exhausted = 0;
  json::object metric{
      {"NodesEvaluated", unplaced.evaluated()},
      {"NodesInPool", unplaced.hosts()},
      {"NodePool", net::Text(pool)},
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

std::string EncodeEvaluation(const JobTables& tables,
                             const Evaluation& evaluation, bool with_related) {
  json::object object = EvaluationValue(evaluation);
  json::object queued;
  json::object failed;
  const JobVersion* const current = tables.FindCurrent(evaluation.job_id());
  for (const Unplaced& unplaced : evaluation.unplaced()) {
    queued[unplaced.group()] = unplaced.count();
    failed[unplaced.group()] = MetricValue(
        unplaced, current == nullptr ? kDefaultPool : PoolOf(current->job()));
  }
  object["QueuedAllocations"] = std::move(queued);
  if (!failed.empty()) object["FailedTGAllocs"] = std::move(failed);
  if (with_related) object["RelatedEvals"] = RelatedValue(tables, evaluation);
  return json::serialize(object);
}

absl::string_view EvaluationStatusName(EvaluationStatus status) {
  switch (status) {
    case EVALUATION_STATUS_BLOCKED:
      return "blocked";
    case EVALUATION_STATUS_COMPLETE:
      return "complete";
    case EVALUATION_STATUS_CANCELED:
      return "canceled";
    default:
      return "pending";
  }
}

}  // namespace jaco::jobs::http
