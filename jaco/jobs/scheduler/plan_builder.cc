#include "jaco/jobs/scheduler/plan_builder.h"

#include <utility>

namespace jaco::jobs {

bool PlanBuilder::HasRoom() {
  if (round->IsFull()) plan.set_more(true);
  return !plan.more();
}

void PlanBuilder::Stop(const Allocation& allocation, StopReason reason) {
  if (!HasRoom()) return;
  jobs::Stop& stop = *plan.add_stops();
  stop.set_id(allocation.id());
  stop.set_reason(reason);
  round->CountChanges(1);
}

// Adds a placement failure to the plan. Details are trimmed beyond a size
// limit, because they are stored in the Raft log and in every evaluation of the
// job.
void PlanBuilder::AddUnplaced(Unplaced unplaced) {
  constexpr size_t kDetailedBytesMax = 8 << 10;
  if (unplaced_bytes > kDetailedBytesMax) {
    for (auto* tallies :
         {unplaced.mutable_datacenters(), unplaced.mutable_constraints(),
          unplaced.mutable_exhausted()}) {
      if (tallies->size() > 1) tallies->DeleteSubrange(1, tallies->size() - 1);
    }
  }
  unplaced_bytes += unplaced.ByteSizeLong();
  *plan.add_unplaced() = std::move(unplaced);
}

}  // namespace jaco::jobs
