// Generates jobs that use all features of job files. The jobs are in the
// canonical form that the servers must store.

#ifndef JACO_SIM_CLUSTER_JOBS_FILES_JOB_FEATURES_H_
#define JACO_SIM_CLUSTER_JOBS_FILES_JOB_FEATURES_H_

#include <cstdint>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::sim {

// Returns a job that runs. Its templates read keys only with `with_keys`. Half
// of its features come from the few that `favorites` selects.
jobs::Job DrawFileJob(const std::string& id, bool with_keys, uint64_t favorites,
                      Prng& prng);

enum class JobTheme {
  kRollouts,    // Two groups with different update policies.
  kPlacement,   // Many allocations with spreads and affinities.
  kReruns,      // Jobs other than services.
  kChildren,    // Periodic and parameterized jobs.
  kPreemption,  // Large jobs whose priorities are about 10 apart.
  kFailures,    // Programs that fail at once, and short reschedule delays.
  kDrains,      // Jobs of all types on nodes that are drained in turn.
};

// Like DrawFileJob, but the job is shaped for the theme. Unless the theme says
// otherwise, it is small enough to fit and its programs work.
jobs::Job DrawThemedJob(const std::string& id, JobTheme theme, bool with_keys,
                        uint64_t favorites, Prng& prng);

// Changes one setting of `job`.
void VaryFileJob(jobs::Job& job, bool with_keys, uint64_t favorites,
                 Prng& prng);

// Returns a job whose counts are 0. It can therefore use the default delays and
// deadlines, which are longer than a run, and the extreme values of all limits.
jobs::Job DrawDraftJob(Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_FILES_JOB_FEATURES_H_
