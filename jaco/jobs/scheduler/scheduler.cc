#include "jaco/jobs/scheduler/scheduler.h"

#include <limits>
#include <set>

#include "jaco/fsm/feature.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/scheduler/data_warnings.h"
#include "jaco/jobs/scheduler/group_scheduler.h"
#include "jaco/jobs/scheduler/placer.h"
#include "jaco/jobs/scheduler/system_deployment.h"

namespace jaco::jobs {
namespace {

// Plans all groups of a job. `version` is null if the job has been purged.
void ScheduleJob(const std::string& job_id, const JobVersion* version,
                 PlanBuilder& builder, DryRunResult* dry_run) {
  const JobIndex& index = builder.round->tables().IndexOfJob(job_id);
  const bool wanted =
      version != nullptr && !version->stop() && !IsParent(version->job());
  const Deployment* deployment =
      wanted ? builder.round->tables().FindDeployment(*version) : nullptr;
  // A group that was removed keeps running until this region has its turn.
  const auto stays = [&](const GroupIndex::Entry& entry) {
    return deployment != nullptr && IsUnstarted(*deployment) &&
           entry.allocation->version_index() >= version->job_create_index() &&
           !entry.host->host->has_drain();
  };
  for (const auto& [name, group] : index.groups) {
    if (wanted && FindGroup(version->job(), name) != nullptr) continue;
    builder.round->CountEffort(group.slots.size());
    for (const auto& [key, entry] : group.slots) {
      if (!IsLive(*entry.allocation) || stays(entry)) continue;
      builder.Stop(*entry.allocation, STOP_REASON_NOT_NEEDED);
      if (dry_run != nullptr) ++dry_run->groups[name].stop;
    }
  }
  if (!wanted) return;
  const Job& job = version->job();
  builder.has_patterns = HasPatterns(job);
  for (int i = 0; i < job.groups_size() && !builder.plan.more(); ++i) {
    const GroupDryRunResult counts = ScheduleGroup(*version, i, builder);
    if (dry_run != nullptr) dry_run->groups[job.groups(i).name()] = counts;
  }
}

}  // namespace

Plan Schedule(const std::string& job_id, const ScheduleOptions& occasion,
              Round* round) {
  const JobVersion* version = round->tables().FindCurrent(job_id);
  PlanBuilder builder{.round = round, .occasion = occasion};
  builder.plan.set_job_id(job_id);
  builder.plan.set_version_index(version == nullptr ? 0 : version->index());
  // A finished sysbatch job is not started again without an evaluation.
  if (version == nullptr || version->job().type() != JOB_TYPE_SYSBATCH ||
      round->tables().StatusOf(job_id) != JobStatus::kDead) {
    ScheduleJob(job_id, version, builder, nullptr);
  }
  return std::move(builder.plan);
}

bool HasChanges(const Plan& plan) {
  return plan.more() || !plan.stops().empty() || !plan.updates().empty() ||
         !plan.placements().empty() || !plan.totals().empty();
}

DryRunResult DryRun(const JobTables& tables, const Job& job,
                    int64_t now_unix_ms, uint32_t feature_level) {
  constexpr uint64_t kNew = std::numeric_limits<uint64_t>::max();
  const JobVersion* current = tables.FindCurrent(job.id());
  const bool unchanged =
      current != nullptr && !current->stop() &&
      current->job().SerializeAsString() == job.SerializeAsString();
  JobVersion version;
  *version.mutable_job() = job;
  version.set_index(unchanged ? current->index() : kNew);
  version.set_job_create_index(
      current == nullptr ? kNew : current->job_create_index());
  if (current != nullptr &&
      feature_level >= static_cast<uint32_t>(fsm::Feature::kContainers)) {
    CarryOverFinishedWork(*current, version);
  }
  Round round(tables, /*seed=*/0, std::numeric_limits<int64_t>::max());
  PlanBuilder builder{.round = &round,
                      .occasion = {.now_unix_ms = now_unix_ms},
                      .paced = false};
  DryRunResult dry_run;
  ScheduleJob(job.id(), &version, builder, &dry_run);
  std::set<std::string> victims;
  for (const Placement& placement : builder.plan.placements()) {
    for (const std::string& id : placement.victims()) {
      if (!IsLive(*tables.FindAllocation(id)) || !victims.insert(id).second)
        continue;
      ++dry_run.groups[job.groups(static_cast<int>(placement.group())).name()]
            .preemptions;
    }
  }
  dry_run.victims.assign(victims.begin(), victims.end());
  for (const Group& group : job.groups()) {
    if (unchanged || IsParent(job)) break;
    GroupDryRunResult& counts = dry_run.groups[group.name()];
    counts.canary = counts.destructive > 0 ? group.update().canaries() : 0;
    if (IsOnEveryHost(job, group)) {
      counts.canary = SystemCanaryCount(group.update(), counts.destructive);
    }
  }
  dry_run.unplaced.assign(builder.plan.unplaced().begin(),
                          builder.plan.unplaced().end());
  dry_run.warnings = PlanWarnings(tables, job, builder.plan);
  return dry_run;
}

}  // namespace jaco::jobs
