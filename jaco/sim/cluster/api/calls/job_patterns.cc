#include "jaco/sim/cluster/api/calls/job_patterns.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {
namespace {

json::object GroupPattern(const jobs::Group& group) {
  json::array tasks;
  for (const jobs::Task& task : group.tasks()) {
    tasks.push_back(json::object{
        {"Name", task.name()},
        {"Driver", task.driver()},
        {"Leader", task.leader()},
        {"KillTimeout", task.kill_timeout_ns()},
        {"Resources", json::object{{"CPU", task.cpu_mhz()},
                                   {"MemoryMB", task.memory_mb()}}}});
  }
  return {{"Name", group.name()},
          {"Count", group.count()},
          {"Tasks", std::move(tasks)}};
}

// Returns the members that a job and its list entry share.
json::object JobHeadPattern(const StateAt& state,
                            const jobs::JobVersion& version) {
  const jobs::Job& job = version.job();
  const auto* const record = state.Find<jobs::JobRecord>(job.id());
  const bool exists =
      record != nullptr && record->create_index() <= version.index();
  const bool current =
      exists && *record->versions().rbegin() == version.index();
  return {{"ID", job.id()},
          {"Name", job.name()},
          {"Namespace", "default"},
          {"ParentID", job.parent_id()},
          {"Type", EnumWord(jobs::JobType_Name(job.type()))},
          {"Priority", job.priority()},
          {"Datacenters", ArrayOf(job.datacenters())},
          {"Stop", version.stop()},
          {"Status", exists ? JobStatus(state, *record) : "dead"},
          {"SubmitTime", Nanos(version.submit_unix_ms())},
          {"CreateIndex", version.job_create_index()},
          {"ModifyIndex", current ? record->modify_index() : version.index()},
          {"JobModifyIndex", version.index()}};
}

json::value ScalingEvents(const StateAt& state, const jobs::JobRecord& job,
                          const std::string& group) {
  json::array events;
  for (const jobs::Scaling& event : job.scalings()) {
    if (event.group() != group) continue;
    const auto evaluations = EvaluationsOfJob(state, job.id());
    const auto evaluation = std::ranges::find(evaluations, event.index(),
                                              &jobs::Evaluation::create_index);
    events.insert(events.begin(),
                  json::object{{"Count", event.count()},
                               {"PreviousCount", event.previous_count()},
                               {"Message", event.message()},
                               {"EvalID", OrNull(evaluation == evaluations.end()
                                                     ? ""
                                                     : (*evaluation)->id())},
                               {"Time", Nanos(event.unix_ms())},
                               {"CreateIndex", event.index()}});
  }
  return OrNull(std::move(events));
}

json::value TalliesPattern(
    const google::protobuf::RepeatedPtrField<jobs::Tally>& tallies) {
  if (tallies.empty()) return nullptr;
  json::object pattern;
  for (const jobs::Tally& tally : tallies)
    pattern[tally.name()] = tally.hosts();
  return Closed(std::move(pattern));
}

json::object UnplacedPattern(const jobs::Unplaced& unplaced) {
  uint64_t filtered = 0;
  uint64_t exhausted = 0;
  for (const jobs::Tally& tally : unplaced.constraints())
    filtered += tally.hosts();
  for (const jobs::Tally& tally : unplaced.exhausted())
    exhausted += tally.hosts();
  return {{"NodesEvaluated", unplaced.evaluated()},
          {"NodesInPool", unplaced.hosts()},
          {"NodesAvailable", TalliesPattern(unplaced.datacenters())},
          {"ConstraintFiltered", TalliesPattern(unplaced.constraints())},
          {"DimensionExhausted", TalliesPattern(unplaced.exhausted())},
          {"NodesFiltered", filtered},
          {"NodesExhausted", exhausted},
          {"CoalescedFailures", std::max(unplaced.count(), 1U) - 1}};
}

}  // namespace

const jobs::JobVersion* FindVersion(const StateAt& state, uint64_t index) {
  jobs::JobVersion key;
  key.set_index(index);
  return state.FindKey<jobs::JobVersion>(fsm::RowKey(key));
}

const jobs::JobVersion& VersionAt(const StateAt& state, uint64_t index) {
  const jobs::JobVersion* const version = FindVersion(state, index);
  JACO_CHECK_MSG(version != nullptr, "a row refers to the missing job version ",
                 index);
  return *version;
}

const jobs::JobVersion& CurrentVersion(const StateAt& state,
                                       const jobs::JobRecord& job) {
  return VersionAt(state, *job.versions().rbegin());
}

bool IsActive(const jobs::Allocation& allocation) {
  return allocation.status() == jobs::CLIENT_STATUS_PENDING ||
         allocation.status() == jobs::CLIENT_STATUS_RUNNING;
}

bool ShouldRun(const jobs::Allocation& allocation) {
  return IsActive(allocation) && allocation.stop() == jobs::STOP_REASON_NONE;
}

json::value HealthOf(const jobs::Allocation& allocation) {
  if (allocation.verdict() != jobs::VERDICT_NONE)
    return allocation.verdict() == jobs::VERDICT_HEALTHY;
  if (allocation.healthy() && allocation.deployment_id().empty()) return true;
  return nullptr;
}

std::vector<const jobs::Allocation*> AllocationsOfJob(
    const StateAt& state, const std::string& job_id) {
  auto rows = state.Where(&jobs::Allocation::job_id, job_id);
  std::ranges::sort(rows, {}, [](const jobs::Allocation* row) {
    return std::tuple(absl::string_view(row->group()),
                      jobs::PlacementKeyOf(*row), row->serial());
  });
  return rows;
}

std::vector<const jobs::Evaluation*> EvaluationsOfJob(
    const StateAt& state, const std::string& job_id) {
  auto rows = state.Where(&jobs::Evaluation::job_id, job_id);
  std::ranges::stable_sort(rows, {}, &jobs::Evaluation::create_index);
  return rows;
}

std::vector<const jobs::Evaluation*> OpenEvaluations(
    const StateAt& state, const std::string& job_id) {
  auto rows = EvaluationsOfJob(state, job_id);
  std::erase_if(rows, [](const jobs::Evaluation* row) {
    return row->status() != jobs::EVALUATION_STATUS_PENDING &&
           row->status() != jobs::EVALUATION_STATUS_BLOCKED;
  });
  return rows;
}

std::string JobStatus(const StateAt& state, const jobs::JobRecord& job) {
  const jobs::JobVersion& current = CurrentVersion(state, job);
  const jobs::Job& spec = current.job();
  if (!current.stop() && (spec.has_periodic() || spec.has_parameterized() ||
                          spec.type() == jobs::JOB_TYPE_SYSTEM)) {
    return "running";
  }
  for (const auto* row : state.Where(&jobs::Allocation::job_id, job.id())) {
    if (IsActive(*row)) return "running";
  }
  return OpenEvaluations(state, job.id()).empty() ? "dead" : "pending";
}

json::object PairsPattern(const jobs::Pairs& pairs) {
  json::object object;
  for (const jobs::Pair& pair : pairs) object[pair.key()] = pair.value();
  return Closed(std::move(object));
}

json::object JobPattern(const StateAt& state, const jobs::JobVersion& version) {
  json::object pattern = JobHeadPattern(state, version);
  pattern["Version"] = version.number();
  pattern["Stable"] = version.stable();
  const jobs::Job& job = version.job();
  pattern["Meta"] =
      job.meta().empty() ? json::value() : PairsPattern(job.meta());
  pattern["Payload"] = OrNull(absl::Base64Escape(job.payload()));
  pattern["Dispatched"] = job.dispatched();
  pattern["DispatchIdempotencyToken"] = job.idempotency_token();
  json::array& groups = pattern["TaskGroups"].emplace_array();
  for (const jobs::Group& group : version.job().groups())
    groups.push_back(GroupPattern(group));
  return pattern;
}

json::object JobStubPattern(const StateAt& state, const jobs::JobRecord& job) {
  const jobs::JobVersion& current = CurrentVersion(state, job);
  json::object pattern = JobHeadPattern(state, current);
  pattern["Periodic"] = current.job().has_periodic();
  pattern["ParameterizedJob"] = current.job().has_parameterized();
  pattern["JobSummary"] = SummaryPattern(state, job);
  return pattern;
}

json::object SummaryPattern(const StateAt& state, const jobs::JobRecord& job) {
  const jobs::JobVersion& current = CurrentVersion(state, job);
  std::map<std::string, std::map<jobs::ClientStatus, int>> counts;
  for (const auto* row : state.Where(&jobs::Allocation::job_id, job.id())) {
    if (row->version_index() >= job.create_index())
      ++counts[row->group()][row->status()];
  }
  std::map<std::string, uint32_t> queued;
  for (const jobs::Evaluation* row : OpenEvaluations(state, job.id())) {
    for (const jobs::Unplaced& unplaced : row->unplaced()) {
      if (!current.stop()) queued[unplaced.group()] = unplaced.count();
    }
  }
  json::object groups;
  for (const jobs::Group& group : current.job().groups()) {
    auto& count = counts[group.name()];
    groups[group.name()] =
        json::object{{"Queued", queued[group.name()]},
                     {"Starting", count[jobs::CLIENT_STATUS_PENDING]},
                     {"Running", count[jobs::CLIENT_STATUS_RUNNING]},
                     {"Complete", count[jobs::CLIENT_STATUS_COMPLETE]},
                     {"Failed", count[jobs::CLIENT_STATUS_FAILED]},
                     {"Lost", count[jobs::CLIENT_STATUS_LOST]}};
  }
  std::map<std::string, int> children;
  for (const auto* child : state.Where(&jobs::JobRecord::parent_id, job.id())) {
    ++children[JobStatus(state, *child)];
  }
  return {{"JobID", job.id()},
          {"CreateIndex", job.create_index()},
          {"Summary", Closed(std::move(groups))},
          {"Children", json::object{{"Pending", children["pending"]},
                                    {"Running", children["running"]},
                                    {"Dead", children["dead"]}}}};
}

json::object ScalePattern(const StateAt& state, const jobs::JobRecord& job) {
  const jobs::JobVersion& current = CurrentVersion(state, job);
  json::object groups;
  for (const jobs::Group& group : current.job().groups()) {
    auto rows = state.Where(&jobs::Allocation::job_id, job.id());
    std::erase_if(rows, [&](const jobs::Allocation* row) {
      return row->group() != group.name() || !ShouldRun(*row);
    });
    const auto with_health = [&](bool healthy) {
      return std::ranges::count_if(rows, [&](const jobs::Allocation* row) {
        return HealthOf(*row) == healthy;
      });
    };
    groups[group.name()] = json::object{
        {"Desired", group.count()},
        {"Placed", rows.size()},
        {"Running", std::ranges::count(rows, jobs::CLIENT_STATUS_RUNNING,
                                       &jobs::Allocation::status)},
        {"Healthy", with_health(true)},
        {"Unhealthy", with_health(false)},
        {"Events", ScalingEvents(state, job, group.name())}};
  }
  return {{"JobID", job.id()},
          {"JobStopped", current.stop()},
          {"JobCreateIndex", job.create_index()},
          {"JobModifyIndex", current.index()},
          {"TaskGroups", Closed(std::move(groups))}};
}

json::object EvaluationPattern(const jobs::Evaluation& evaluation) {
  json::object queued;
  json::object failed;
  for (const jobs::Unplaced& unplaced : evaluation.unplaced()) {
    queued[unplaced.group()] = unplaced.count();
    failed[unplaced.group()] = UnplacedPattern(unplaced);
  }
  return {
      {"ID", evaluation.id()},
      {"JobID", evaluation.job_id()},
      {"Priority", evaluation.priority()},
      {"Type", EnumWord(jobs::JobType_Name(evaluation.job_type()))},
      {"TriggeredBy", evaluation.trigger()},
      {"Status", EnumWord(jobs::EvaluationStatus_Name(evaluation.status()))},
      {"StatusDescription", OrNull(evaluation.description())},
      {"NodeID", OrNull(evaluation.host_id())},
      {"DeploymentID", OrNull(evaluation.deployment_id())},
      {"PreviousEval", OrNull(evaluation.previous_id())},
      {"BlockedEval", OrNull(evaluation.blocked_id())},
      {"WaitUntil", TimeValue(evaluation.wait_until_unix_ms())},
      {"QueuedAllocations", Closed(std::move(queued))},
      {"FailedTGAllocs", failed.empty() ? json::value() : Closed(failed)},
      {"JobModifyIndex", evaluation.version_index()},
      {"CreateIndex", evaluation.create_index()},
      {"ModifyIndex", evaluation.modify_index()},
      {"CreateTime", Nanos(evaluation.create_unix_ms())},
      {"ModifyTime", Nanos(evaluation.modify_unix_ms())}};
}

json::object DeploymentPattern(const StateAt& state,
                               const jobs::Deployment& deployment) {
  std::map<std::string, json::array> canaries;
  for (const auto* row : AllocationsOfJob(state, deployment.job_id())) {
    if (row->deployment_id() == deployment.id() && row->canary() &&
        ShouldRun(*row)) {
      canaries[row->group()].emplace_back(row->id());
    }
  }
  json::object groups;
  for (const jobs::GroupDeployment& group : deployment.groups()) {
    const int64_t deadline_ns = group.update().progress_deadline_ns();
    const bool has_deadline = deadline_ns != 0 && group.progress_unix_ms() != 0;
    groups[group.name()] = json::object{
        {"AutoRevert", group.update().auto_revert()},
        {"AutoPromote", group.update().auto_promote()},
        {"ProgressDeadline", deadline_ns},
        {"RequireProgressBy",
         TimeValue(has_deadline
                       ? group.progress_unix_ms() + deadline_ns / Nanos(1)
                       : 0)},
        {"Promoted", group.promoted()},
        {"PlacedCanaries", OrNull(canaries[group.name()])},
        {"DesiredCanaries", group.desired_canaries()},
        {"DesiredTotal", group.desired_total()},
        {"PlacedAllocs", group.placed()},
        {"HealthyAllocs", group.healthy()},
        {"UnhealthyAllocs", group.unhealthy()}};
  }
  return {
      {"ID", deployment.id()},
      {"JobID", deployment.job_id()},
      {"JobVersion", deployment.version_number()},
      {"JobModifyIndex", deployment.version_index()},
      {"JobCreateIndex", deployment.job_create_index()},
      {"Status", EnumWord(jobs::DeploymentStatus_Name(deployment.status()))},
      {"StatusDescription", deployment.description()},
      {"TaskGroups", Closed(std::move(groups))},
      {"JobSpecModifyIndex", deployment.version_index()},
      {"CreateTime", Nanos(deployment.create_unix_ms())},
      {"ModifyTime", Nanos(deployment.modify_unix_ms())},
      {"CreateIndex", deployment.create_index()},
      {"ModifyIndex", deployment.modify_index()}};
}

}  // namespace jaco::sim::api
