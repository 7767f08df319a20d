#include "jaco/jobs/state/garbage.h"

#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/rollout.h"

namespace jaco::jobs {
namespace {

bool HasLostItsPlacement(const JobTables& tables,
                         const Allocation& allocation) {
  if (allocation.host_seat() == 0) return false;
  const Host* host = tables.FindHost(allocation.host_id());
  return host == nullptr || host->create_index() != allocation.host_seat();
}

}  // namespace

bool IsGarbage(const JobTables& tables, const Allocation& allocation) {
  if (HoldsName(allocation)) return false;
  const JobVersion* current = tables.FindCurrent(allocation.job_id());
  if (current == nullptr || HasLostItsPlacement(tables, allocation))
    return true;
  if (current->index() != allocation.version_index()) {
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
  const JobVersion* current = tables.FindCurrent(job.id());
  return tables.StatusOf(job.id()) == JobStatus::kDead &&
         (current == nullptr || current->stop() ||
          IsBatch(current->job().type()));
}

bool IsGarbage(const JobTables& /*tables*/, const Host& host) {
  return !IsReady(host);
}

// A deployment of an older version has always finished.
bool IsGarbage(const JobTables& tables, const Deployment& deployment) {
  const JobVersion* current = tables.FindCurrent(deployment.job_id());
  return (current == nullptr ||
          current->index() != deployment.version_index()) &&
         !tables.index().version_uses.contains(deployment.version_index());
}

}  // namespace jaco::jobs
