// Finds the drains that make no progress, and the volumes that block them.

#ifndef JACO_OPS_OVERVIEW_DRAIN_PROBLEMS_H_
#define JACO_OPS_OVERVIEW_DRAIN_PROBLEMS_H_

#include <cstdint>
#include <vector>

#include "jaco/jobs/state/job_tables.h"
#include "jaco/ops/overview/overview.h"

namespace jaco::server {

std::vector<Problem> DrainProblems(const jobs::JobTables& tables,
                                   const jobs::Host& host, int64_t now_ms);

}  // namespace jaco::server

#endif  // JACO_OPS_OVERVIEW_DRAIN_PROBLEMS_H_
