// Helpers with which the checkers read job rows from the changes of a log
// entry.

#ifndef JACO_SIM_CLUSTER_JOBS_JOB_ROWS_H_
#define JACO_SIM_CLUSTER_JOBS_JOB_ROWS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "google/protobuf/message_lite.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/row_set.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// The maximum difference between the clocks of two leaders.
inline constexpr int64_t kClocksDifferMs = 2'200;

// A change to a row of the job tables. It is valid until the tables change
// again.
class JobRowChange {
 public:
  // `is_last` means that `tables` still hold the row as this change left it.
  JobRowChange(const jobs::JobTables& tables, const fsm::RowChange& change,
               bool is_last);

  absl::string_view key() const { return change_->key(); }
  absl::string_view id() const {
    return key().substr(fsm::RowTraits<jobs::Host>::kPrefix.size());
  }
  bool adds() const { return change_->before == nullptr; }
  bool removes() const { return change_->after == nullptr; }

  template <typename Row>
  bool Is() const {
    return absl::StartsWith(key(), fsm::RowTraits<Row>::kPrefix);
  }

  // Parses the old row. Returns nullopt if there was none or if it is of
  // another table.
  template <typename Row>
  std::optional<Row> Before() const {
    std::optional<Row> row;
    if (!adds() && Is<Row>()) Parse(change_->before, row.emplace());
    return row;
  }

  // Returns the new row, or null if there is none or if it is of another table.
  // Versions and the scheduler's configuration are always null.
  template <typename Row>
  const Row* After() const {
    return Is<Row>() ? static_cast<const Row*>(after_) : nullptr;
  }

 private:
  static void Parse(const fsm::SharedRow& row,
                    google::protobuf::MessageLite& message);
  template <typename Rows>
  void FindAfter(const Rows& rows, bool is_last);

  const fsm::RowChange* change_;
  const google::protobuf::MessageLite* after_ = nullptr;
  // Owns `after_` if a later change has overwritten the row.
  std::unique_ptr<google::protobuf::MessageLite> overwritten_;
};

// Extracts the command about jobs. Returns false if `outer` has none.
bool ReadJobCommand(const fsm::Command& outer, jobs::Command& command);

// `tables` must already include the changes.
std::vector<JobRowChange> ReadJobChanges(
    const jobs::JobTables& tables, absl::Span<const fsm::RowChange> changes);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_JOB_ROWS_H_
