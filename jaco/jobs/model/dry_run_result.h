// The result of a scheduler dry run.

#ifndef JACO_JOBS_MODEL_DRY_RUN_RESULT_H_
#define JACO_JOBS_MODEL_DRY_RUN_RESULT_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "jaco/jobs/model/rows.pb.h"

namespace jaco::jobs {

// Counts a group's allocations by what a complete rolling update would do to
// them.
struct GroupDryRunResult {
  uint32_t ignore = 0;
  uint32_t place = 0;
  uint32_t migrate = 0;
  uint32_t stop = 0;
  uint32_t in_place = 0;
  uint32_t destructive = 0;
  uint32_t canary = 0;  // Canaries, which are placed first.
  uint32_t preemptions = 0;
};

struct DryRunResult {
  // Includes the groups that would be removed.
  std::map<std::string, GroupDryRunResult> groups;
  std::vector<Unplaced> unplaced;
  // IDs of the allocations that would be preempted.
  std::vector<std::string> victims;
  // Sentences about data that the change would discard or leave behind.
  std::vector<std::string> warnings;
};

// Returns true if allocations of `group` must be replaced when the job changes
// from `before` to `after`, and false if they can be updated in place. Both
// jobs must contain the group.
bool NeedsReplacing(const Job& before, const Job& after,
                    const std::string& group);
// Like NeedsReplacing, but also returns true if changed constraints or
// datacenters may force allocations off their nodes.
bool MayNeedReplacing(const Job& before, const Job& after,
                      const std::string& group);

// Returns true if a durable replica can keep its containers in this update.
bool HasSameContainers(const Job& before, const Job& after,
                       const std::string& group);

// Sets `unchanged_since` in `next`, which follows `before` and has its index.
void CarryOverFinishedWork(const JobVersion& before, JobVersion& next);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_DRY_RUN_RESULT_H_
