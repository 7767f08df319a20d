// Jobs and hosts in numbers, under Nomad's names where the meaning is the same.

#ifndef JACO_SERVER_JOBS_JOB_METRICS_H_
#define JACO_SERVER_JOBS_JOB_METRICS_H_

#include "jaco/base/metrics.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::server {

// Summaries are of the first 2,000 groups, so that a scrape stays small.
void CollectJobMetrics(const jobs::JobTables& tables, Metrics* metrics);

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_JOB_METRICS_H_
