// The leader's timers for periodic jobs.

#ifndef JACO_JOBS_SERVICE_LAUNCHER_H_
#define JACO_JOBS_SERVICE_LAUNCHER_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "jaco/base/logger.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns the job's first launch time after `after_unix_ms`, or 0 if there is
// none.
int64_t LaunchAfter(const Job& job, int64_t after_unix_ms,
                    const env::Clock& clock);

inline bool IsRestore(const fsm::AuditEvent& event) {
  return event.type() == fsm::AUDIT_TYPE_RESTORE_COMPLETED ||
         event.type() == fsm::AUDIT_TYPE_SNAPSHOT_RESTORED;
}

// Turns `launch` into a skip if the job has been restored since that launch was
// due. The cluster may have made the launch after the snapshot was taken.
void SkipIfRestored(const JobTables& tables,
                    const std::deque<fsm::AuditEvent>& audit,
                    const env::Clock& clock, Launch& launch);

// Launch times are computed from each job's last launch, which is replicated. A
// new leader therefore never repeats a launch, and makes a single launch for
// any number of missed times.
class Launcher {
 public:
  // Both pointers must outlive this object. Every job is checked once per
  // `tick`.
  Launcher(const env::Clock* clock, Logger* logger, Duration tick)
      : clock_(*clock), logger_(*logger), tick_(tick) {}

  // Returns the next launch that is due. Earlier launches must have been
  // applied or dropped.
  std::optional<Launch> Next(const JobTables& tables, int64_t wall_ms);

 private:
  struct Timer {
    // The modify_index of the JobRecord from which `due_ms` was computed.
    uint64_t modify_index = 0;
    // `due_ms` is the first launch time after `after_ms`.
    int64_t after_ms = 0;
    int64_t due_ms = 0;  // 0 means never.
  };

  bool IsDue(const JobTables& tables, const std::string& id, int64_t wall_ms);

  const env::Clock& clock_;
  Logger& logger_;
  const Duration tick_;
  Instant next_look_;
  std::map<std::string, Timer> timers_;  // Keyed by job ID.
  std::deque<std::string> due_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_LAUNCHER_H_
