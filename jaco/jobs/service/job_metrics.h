// Metrics for jobs and nodes. They use Nomad's names where the meaning is the
// same.

#ifndef JACO_JOBS_SERVICE_JOB_METRICS_H_
#define JACO_JOBS_SERVICE_JOB_METRICS_H_

#include "jaco/base/metrics.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Adds the metrics. Job summaries cover only the first 2,000 groups, to keep a
// scrape small.
void CollectJobMetrics(const JobTables& tables, Metrics* metrics);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_JOB_METRICS_H_
