#include "jaco/jobs/state/garbage.h"

#include "jaco/jobs/facts.h"

namespace jaco::jobs {

bool IsGarbage(const JobTables& tables, const Allocation& allocation) {
  if (HoldsName(allocation)) return false;
  const JobVersion* current = tables.FindCurrent(allocation.job_id());
  if (current == nullptr || current->index() != allocation.version_index()) {
    return true;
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
          current->job().type() == JOB_TYPE_BATCH);
}

bool IsGarbage(const JobTables& /*tables*/, const Host& host) {
  return !IsReady(host);
}

}  // namespace jaco::jobs
