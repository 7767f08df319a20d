// Decides whether a job works, as a pure function of the tables and the time.

#ifndef JACO_JOBS_HEALTH_JOB_HEALTH_H_
#define JACO_JOBS_HEALTH_JOB_HEALTH_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "jaco/jobs/health/health.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns the health of a job, in time linear in its allocations. A periodic or
// parameterized job has the problems of its runs. Appends every replica to
// `replicas` unless that is null.
JobHealth AssessJob(const JobTables& tables, const JobRecord& job,
                    int64_t now_unix_ms,
                    std::vector<ReplicaHealth>* replicas = nullptr);

// Returns true if the job is a run whose parent reports the problems of runs.
bool IsReportedByParent(const JobTables& tables, const JobRecord& job);

// Returns true if the job is the latest finished run of a periodic job, and has
// failed or is a stack's. Without this row, the periodic job would look
// healthy, or a daily backup as if it had never run.
bool IsRunToKeep(const JobTables& tables, const JobRecord& job);

// Remembers large healthy jobs until they change, so that a metrics scrape need
// not visit their allocations.
class JobHealthCache {
 public:
  // Returns the same as AssessJob.
  JobHealth Assess(const JobTables& tables, const JobRecord& job,
                   int64_t now_unix_ms);

 private:
  struct Entry {
    // The last changes of the job and of its other rows.
    std::pair<uint64_t, uint64_t> indexes;
    JobHealth health;
  };
  std::map<std::string, Entry> entries_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_HEALTH_JOB_HEALTH_H_
