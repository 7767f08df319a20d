// Helpers with which the checkers read job rows from the changes of a log
// entry.

#ifndef JACO_SIM_JOBS_JOB_ROWS_H_
#define JACO_SIM_JOBS_JOB_ROWS_H_

#include <cstdint>
#include <optional>

#include "absl/strings/match.h"
#include "jaco/base/check.h"
#include "jaco/fsm/row_set.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// The maximum difference between the clocks of two leaders.
inline constexpr int64_t kClocksDifferMs = 2'200;

// Returns the parsed row, or nullopt if `row` is null or of another table.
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
