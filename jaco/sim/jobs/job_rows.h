// The rows of jobs, as the checkers read them from the changes of an entry.

#ifndef JACO_SIM_JOBS_JOB_ROWS_H_
#define JACO_SIM_JOBS_JOB_ROWS_H_

#include <cstdint>
#include <optional>

#include "absl/strings/match.h"
#include "jaco/base/check.h"
#include "jaco/fsm/row_set.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// The clocks of two leaders may differ by so much.
inline constexpr int64_t kClocksDifferMs = 2'200;

// The result is nullopt for no row, and for one of another table.
template <typename Row>
std::optional<Row> RowIn(const fsm::SharedRow& row) {
  if (row == nullptr ||
      !absl::StartsWith(row->first, fsm::RowTraits<Row>::kPrefix)) {
    return std::nullopt;
  }
  Row parsed;
  const bool good = parsed.ParseFromString(row->second);
  JACO_CHECK(good);
  return parsed;
}

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_JOB_ROWS_H_
