#include "jaco/jobs/state/garbage.h"

#include "absl/algorithm/container.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/replicas.h"
#include "jaco/jobs/state/rollout.h"
#include "jaco/jobs/state/sticky_disk.h"

namespace jaco::jobs {
namespace {

bool HasLostItsPlacement(const JobTables& tables,
                         const Allocation& allocation) {
  if (allocation.host_seat() == 0) return false;
  const Host* host = tables.FindHost(allocation.host_id());
  return host == nullptr || host->create_index() != allocation.host_seat();
}

// Returns true if the allocation proves that the work of a present or future
// fallback version is done. An old migration would otherwise run again.
bool HasDoneWorkOfFallback(const JobTables& tables, const JobVersion& current,
                           const Allocation& allocation) {
  if (!allocation.succeeded()) return false;
  const JobVersion* fallback =
      Rollout(tables, current, allocation.group()).fallback();
  if (fallback != nullptr && HasDoneWorkOf(allocation, *fallback)) return true;
  if (current.job().type() != JOB_TYPE_SERVICE) return false;
  const JobVersion* stable = nullptr;
  for (const uint64_t index : tables.FindJob(allocation.job_id())->versions()) {
    const JobVersion* version = tables.FindVersion(index);
    if (version->stable() && !version->stop()) stable = version;
  }
  return stable != nullptr && allocation.version_index() <= stable->index() &&
         HasDoneWorkOf(allocation, *stable);
}

// Returns true if the job was registered as stopped, as an import does, and has
// not been started since.
bool AwaitsFirstStart(const JobTables& tables, const JobRecord& job) {
  return !job.versions().empty() &&
         absl::c_all_of(job.versions(), [&tables](uint64_t index) {
           const JobVersion* version = tables.FindVersion(index);
           return version != nullptr && version->stop();
         });
}

}  // namespace

bool IsGarbage(const JobTables& tables, const Allocation& allocation) {
  if (HoldsName(allocation)) return false;
  const JobVersion* current = tables.FindCurrent(allocation.job_id());
  if (current == nullptr || HasLostItsPlacement(tables, allocation))
    return true;
  if (HasDoneWorkOf(allocation, *current) ||
      LeadsToData(tables, *current, allocation)) {
    return false;
  }
  if (current->index() != allocation.version_index()) {
    if (HasDoneWorkOfFallback(tables, *current, allocation)) return false;
    const JobVersion* fallback =
        Rollout(tables, *current, allocation.group()).fallback();
    if (fallback == nullptr ||
        fallback->index() != allocation.version_index()) {
      return true;
    }
  }
  return !allocation.succeeded() && !allocation.next_id().empty();
}

bool IsGarbage(const JobTables& tables, const Evaluation& evaluation) {
  return !IsOpen(evaluation) && !tables.IndexOfJob(evaluation.job_id())
                                     .placed_by.contains(evaluation.id());
}

bool IsGarbage(const JobTables& tables, const JobRecord& job) {
  if (!job.tags().empty() || AwaitsFirstStart(tables, job)) return false;
  const JobVersion* current = tables.FindCurrent(job.id());
  // The replicas of a stopped job keep their files until the job is purged.
  if (current != nullptr && HasDurableGroup(current->job())) return false;
  return tables.StatusOf(job.id()) == JobStatus::kDead &&
         (current == nullptr || current->stop() ||
          IsBatch(current->job().type()));
}

// A node with volumes or waiting replicas is kept, so that its agent can return
// with them.
bool IsGarbage(const JobTables& tables, const Host& host) {
  return !IsReady(host) && !tables.index().data_on_host.contains(host.id()) &&
         tables.IndexOfHost(host.id()).unfinished.empty();
}

// A deployment of an older version has always finished.
bool IsGarbage(const JobTables& tables, const Deployment& deployment) {
  // Other regions may still ask how the rollout went here.
  const JobRecord* job = tables.FindJob(deployment.job_id());
  if (job != nullptr &&
      job->rollout().version_index() == deployment.version_index())
    return false;
  const JobVersion* current = tables.FindCurrent(deployment.job_id());
  return (current == nullptr ||
          current->index() != deployment.version_index()) &&
         !tables.index().version_uses.contains(deployment.version_index());
}

bool HoldsRescheduleAttempts(const JobTables& tables,
                             const Allocation& allocation,
                             int64_t now_unix_ms) {
  const JobVersion* current = tables.FindCurrent(allocation.job_id());
  if (current == nullptr || current->job().type() != JOB_TYPE_SERVICE ||
      allocation.canary() || !allocation.next_id().empty()) {
    return false;
  }
  const auto counts = [&](const Reschedule& event) {
    const JobVersion* version = tables.FindVersion(event.version_index());
    if (event.of_move() || version == nullptr ||
        version->job_create_index() != current->job_create_index()) {
      return false;
    }
    const Group* group = FindGroup(version->job(), allocation.group());
    return group != nullptr && !group->reschedule().unlimited() &&
           now_unix_ms - event.unix_ms() <
               Nanoseconds(group->reschedule().interval_ns()).milliseconds();
  };
  return absl::c_any_of(allocation.reschedules(), counts) ||
         absl::c_any_of(allocation.other_reschedules(), counts);
}

bool HoldsFallbackSlot(const JobTables& tables, const Allocation& allocation) {
  const JobVersion* current = tables.FindCurrent(allocation.job_id());
  const uint32_t slot = allocation.slot();
  if (current == nullptr || PlacementKeyOf(allocation) != slot) return false;
  const Group* group = FindGroup(current->job(), allocation.group());
  if (group == nullptr || slot >= group->count()) return false;
  const Rollout rollout(tables, *current, group->name());
  return rollout.VersionFor(slot, /*newest=*/nullptr) == nullptr &&
         tables.AllocationsIn(allocation.job_id(), group->name(), slot)
                 .back() == &allocation;
}

bool RulesOutFallback(const JobTables& tables, const Allocation& allocation) {
  const JobVersion* current = tables.FindCurrent(allocation.job_id());
  return current != nullptr && allocation.succeeded() && !allocation.canary() &&
         !HasLostItsPlacement(tables, allocation) &&
         Rollout(tables, *current, allocation.group()).fallback() != nullptr &&
         tables.AllocationsIn(allocation.job_id(), allocation.group(),
                              PlacementKeyOf(allocation))
                 .back() == &allocation;
}

}  // namespace jaco::jobs
