// Decides whether the cluster's volumes are safe, as a pure function of the
// tables and the time. docs/manual/reference/health.md has the rules.

#ifndef JACO_OPS_OVERVIEW_VOLUME_PROBLEMS_H_
#define JACO_OPS_OVERVIEW_VOLUME_PROBLEMS_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/metrics.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/ops/overview/overview.h"

namespace jaco::server {

struct VolumeSafety {
  // Those of volumes, repositories and drains, within the same limits as the
  // problems of jobs.
  std::vector<Problem> problems;
  size_t omitted_problems = 0;
  size_t unprotected = 0;  // The volumes without a recent copy elsewhere.
  // The first volumes that have a copy elsewhere, and its Unix time in ms.
  std::vector<std::pair<const jobs::Volume*, int64_t>> copied;
};

// Returns a warning that the copy `predicate`, and advises `jaco volume VERB`.
Problem VolumeProblem(const jobs::JobTables& tables, const jobs::Volume& copy,
                      const char* code, absl::string_view verb,
                      absl::string_view predicate);

// The result is valid until the tables change.
VolumeSafety AssessVolumeSafety(const jobs::JobTables& tables, int64_t now_ms);
void CollectVolumeSafety(const jobs::JobTables& tables,
                         const VolumeSafety& safety, Metrics* metrics);

}  // namespace jaco::server

#endif  // JACO_OPS_OVERVIEW_VOLUME_PROBLEMS_H_
