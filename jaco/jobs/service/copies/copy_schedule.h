#ifndef JACO_JOBS_SERVICE_COPIES_COPY_SCHEDULE_H_
#define JACO_JOBS_SERVICE_COPIES_COPY_SCHEDULE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "jaco/base/time.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns a ready node that can work on a whole repository, or an empty string.
// A backup of the cluster needs the node of a server.
std::string HostForRepository(const JobTables& tables,
                              const BackupRepository& repository,
                              CopyKind kind);

// Starts scheduled backups, refreshes of standby copies and the moves of
// drains, and expires old copies. The times of the last runs are in the rows,
// so a new leader continues the schedule.
class CopySchedule {
 public:
  // Returns a command that is due, if the next batch of volumes has one.
  std::optional<VolumeCommand> Next(const JobTables& tables, Instant now,
                                    int64_t wall_ms);
  // Notes the time in a node's poll.
  void OnClock(const std::string& host_id, int64_t wall_ms) {
    clocks_[host_id] = wall_ms;
  }

 private:
  bool IsDateCertain(const JobTables& tables, Instant now,
                     int64_t wall_ms) const;
  void WatchClock(Instant now, int64_t wall_ms);

  Instant next_look_;
  std::optional<Instant> first_look_;
  Instant next_expiry_;
  std::optional<int64_t> clock_offset_ms_;  // Wall time minus monotonic time.
  std::map<std::string, int64_t> clocks_;
  std::string cursor_;  // The ID of the last volume that was examined.
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_COPIES_COPY_SCHEDULE_H_
