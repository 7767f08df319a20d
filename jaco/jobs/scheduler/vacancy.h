#ifndef JACO_JOBS_SCHEDULER_VACANCY_H_
#define JACO_JOBS_SCHEDULER_VACANCY_H_

#include <cstdint>

#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/index.h"

namespace jaco::jobs {

// A `PlacementKey` that needs a new allocation.
struct Vacancy {
  PlacementKey key = 0;
  uint32_t slot = 0;
  Cause cause = CAUSE_MISSING;
  // The newest allocation with this `PlacementKey`, if any.
  GroupIndex::Entry previous = {};
  const HostIndex* host = nullptr;  // Only set for jobs that run on every node.
  Duration delay = {};
  // True if `previous` already counts against max_parallel.
  bool counted = false;

  bool is_canary() const { return key >= kCanaryKeyBase && key < kHostKeyBase; }
  bool is_unhealthy_migration() const {
    return counted && cause == CAUSE_MIGRATION;
  }
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_VACANCY_H_
