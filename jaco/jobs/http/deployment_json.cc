#include "jaco/jobs/http/deployment_json.h"

#include <utility>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/jobs/http/values_json.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

std::vector<std::string> CanariesOf(const JobTables& tables,
                                    const Deployment& deployment,
                                    const std::string& group) {
  std::vector<std::string> ids;
  const auto& slots = tables.IndexOfGroup(deployment.job_id(), group).slots;
  for (auto it = slots.lower_bound({jobs::kCanaryKeyBase, 0});
       it != slots.end(); ++it) {
    const Allocation& allocation = *it->second.allocation;
    if (allocation.canary() && IsLive(allocation) &&
        allocation.deployment_id() == deployment.id()) {
      ids.push_back(allocation.id());
    }
  }
  return ids;
}

json::value DeadlineValue(const GroupDeployment& group) {
  if (group.waits()) return nullptr;
  const Duration deadline = Nanoseconds(group.update().progress_deadline_ns());
  if (deadline == Duration() || group.progress_unix_ms() == 0) return nullptr;
  return TimeOrNull(group.progress_unix_ms() + deadline.milliseconds());
}

json::object GroupValue(const JobTables& tables, const Deployment& deployment,
                        const GroupDeployment& group) {
  return {{"AutoRevert", group.update().auto_revert()},
          {"AutoPromote", group.update().auto_promote()},
          {"ProgressDeadline", group.update().progress_deadline_ns()},
          {"RequireProgressBy", DeadlineValue(group)},
          {"Promoted", group.promoted()},
          {"PlacedCanaries",
           TextsOrNull(CanariesOf(tables, deployment, group.name()))},
          {"DesiredCanaries", group.desired_canaries()},
          {"DesiredTotal", group.desired_total()},
          {"PlacedAllocs", group.placed()},
          {"HealthyAllocs", group.healthy()},
          {"UnhealthyAllocs", group.unhealthy()}};
}

// Returns the ID of a scaling event's evaluation, or null if it has been
// garbage-collected.
json::value EvaluationOf(const JobIndex& index, const Scaling& scaling) {
  const auto it = index.evaluations.lower_bound({scaling.index(), ""});
  if (it == index.evaluations.end() || it->first.first != scaling.index()) {
    return nullptr;
  }
  return net::Text(it->second->id());
}

json::value ScalingsValue(const JobTables& tables, const JobRecord& job,
                          const std::string& group) {
  json::array events;
  for (int i = job.scalings_size() - 1; i >= 0; --i) {
    const Scaling& scaling = job.scalings(i);
    if (scaling.group() != group) continue;
    events.push_back(json::object{
        {"Time", UnixNanos(scaling.unix_ms())},
        {"Count", scaling.count()},
        {"PreviousCount", scaling.previous_count()},
        {"Message", scaling.message()},
        {"Error", false},
        {"Meta", nullptr},
        {"EvalID", EvaluationOf(tables.IndexOfJob(job.id()), scaling)},
        {"CreateIndex", scaling.index()}});
  }
  if (events.empty()) return nullptr;
  return events;
}

json::object ScaleValue(const JobTables& tables, const JobRecord& job,
                        const Group& group) {
  uint32_t placed = 0;
  uint32_t running = 0;
  uint32_t healthy = 0;
  uint32_t unhealthy = 0;
  for (const auto& [placement, entry] :
       tables.IndexOfGroup(job.id(), group.name()).slots) {
    const Allocation& allocation = *entry.allocation;
    if (!IsLive(allocation)) continue;
    ++placed;
    if (allocation.status() == CLIENT_STATUS_RUNNING) ++running;
    if (const auto health = HealthOf(allocation)) {
      ++(*health ? healthy : unhealthy);
    }
  }
  return {{"Desired", group.count()},
          {"Placed", placed},
          {"Running", running},
          {"Healthy", healthy},
          {"Unhealthy", unhealthy},
          {"Events", ScalingsValue(tables, job, group.name())}};
}

}  // namespace

std::string EncodeDeployment(const JobTables& tables,
                             const Deployment& deployment) {
  json::object groups;
  for (const GroupDeployment& group : deployment.groups()) {
    groups[group.name()] = GroupValue(tables, deployment, group);
    if (IsUnstarted(deployment))
      groups[group.name()].get_object()["RequireProgressBy"] = nullptr;
  }
  const JobVersion* const version =
      tables.FindVersion(deployment.version_index());
  return json::serialize(json::object{
      {"ID", deployment.id()},
      {"Namespace", NamespaceText(deployment.job_id())},
      {"JobID", JobIdText(deployment.job_id())},
      {"JobVersion", deployment.version_number()},
      {"JobModifyIndex", deployment.version_index()},
      {"JobSpecModifyIndex", deployment.version_index()},
      {"JobCreateIndex", deployment.job_create_index()},
      {"IsMultiregion", deployment.has_regional()},
      {"TaskGroups", std::move(groups)},
      {"Status", StatusName(deployment.status())},
      {"StatusDescription", deployment.description()},
      {"EvalPriority", version == nullptr ? 0 : version->job().priority()},
      {"CreateIndex", deployment.create_index()},
      {"ModifyIndex", deployment.modify_index()},
      {"CreateTime", UnixNanos(deployment.create_unix_ms())},
      {"ModifyTime", UnixNanos(deployment.modify_unix_ms())}});
}

std::string EncodeDeploymentOutcome(const Outcome& outcome) {
  const bool evaluated = !outcome.evaluation_ids().empty();
  json::object answer{{"EvalID", evaluated ? outcome.evaluation_ids(0) : ""},
                      {"EvalCreateIndex", evaluated ? outcome.index() : 0},
                      {"DeploymentModifyIndex", outcome.index()},
                      {"RevertedJobVersion", nullptr},
                      {"Index", outcome.index()}};
  if (outcome.has_reverted_to()) {
    answer["RevertedJobVersion"] = outcome.reverted_to();
  }
  return json::serialize(answer);
}

std::string EncodeScale(const JobTables& tables, const JobRecord& job) {
  const JobVersion& current = *tables.FindCurrent(job.id());
  json::object groups;
  for (const Group& group : current.job().groups()) {
    groups[group.name()] = ScaleValue(tables, job, group);
  }
  return json::serialize(json::object{{"JobID", JobIdText(job.id())},
                                      {"Namespace", NamespaceText(job.id())},
                                      {"JobCreateIndex", job.create_index()},
                                      {"JobModifyIndex", current.index()},
                                      {"JobStopped", current.stop()},
                                      {"TaskGroups", std::move(groups)}});
}

}  // namespace jaco::jobs::http
