#include "jaco/jobs/scheduler/scheduler.h"

#include <limits>
#include <optional>

#include "jaco/jobs/facts.h"
#include "jaco/jobs/scheduler/group_scheduler.h"
#include "jaco/jobs/scheduler/placer.h"

namespace jaco::jobs {
namespace {

// `version` is null for a job that is gone.
void ScheduleJob(const std::string& job_id, const JobVersion* version,
                 Draft& draft, Forecast* forecast) {
  const JobIndex& index = draft.round->tables().IndexOfJob(job_id);
  const bool wanted = version != nullptr && !version->stop();
  for (const auto& [name, group] : index.groups) {
    if (wanted && FindGroup(version->job(), name) != nullptr) continue;
    draft.round->CountEffort(group.slots.size());
    for (const auto& [key, entry] : group.slots) {
      if (!IsLive(*entry.allocation)) continue;
      draft.Stop(*entry.allocation, STOP_REASON_NOT_NEEDED);
      if (forecast != nullptr) ++forecast->groups[name].stop;
    }
  }
  if (!wanted) return;
  const Job& job = version->job();
  std::optional<Occupancy> of_job;
  if (WantsDistinctHosts(job.constraints())) {
    of_job.emplace();
    for (const auto& [name, group] : index.groups) Occupy(group, &*of_job);
  }
  for (int i = 0; i < job.groups_size() && !draft.plan.more(); ++i) {
    const GroupForecast counts =
        ScheduleGroup(*version, i, of_job ? &*of_job : nullptr, draft);
    if (forecast != nullptr) forecast->groups[job.groups(i).name()] = counts;
  }
}

}  // namespace

Plan Schedule(const std::string& job_id, const Occasion& occasion,
              Round* round) {
  const JobVersion* version = round->tables().FindCurrent(job_id);
  Draft draft{.round = round, .occasion = occasion};
  draft.plan.set_job_id(job_id);
  draft.plan.set_version_index(version == nullptr ? 0 : version->index());
  ScheduleJob(job_id, version, draft, nullptr);
  return std::move(draft.plan);
}

bool HasChanges(const Plan& plan) {
  return plan.more() || !plan.stops().empty() || !plan.updates().empty() ||
         !plan.placements().empty();
}

Forecast DryRun(const JobTables& tables, const Job& job, int64_t now_unix_ms) {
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
  Round round(tables, /*seed=*/0, std::numeric_limits<int64_t>::max());
  Draft draft{.round = &round,
              .occasion = {.now_unix_ms = now_unix_ms},
              .paced = false};
  Forecast forecast;
  ScheduleJob(job.id(), &version, draft, &forecast);
  forecast.unplaced.assign(draft.plan.unplaced().begin(),
                           draft.plan.unplaced().end());
  return forecast;
}

}  // namespace jaco::jobs
