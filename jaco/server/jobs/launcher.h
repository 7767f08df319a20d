// The leader's timers for periodic jobs.

#ifndef JACO_SERVER_JOBS_LAUNCHER_H_
#define JACO_SERVER_JOBS_LAUNCHER_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "jaco/base/logger.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::server {

// The first time after `after_unix_ms` at which the job is launched; 0: none.
int64_t LaunchAfter(const jobs::Job& job, int64_t after_unix_ms,
                    const env::Clock& clock);

// Times follow from each job's last launch, which is in the state. So a new
// leader launches none twice, and one for all that were missed.
class Launcher {
 public:
  // Both pointers outlive it. All jobs are looked at once in a `tick`.
  Launcher(const env::Clock* clock, Logger* logger, Duration tick)
      : clock_(*clock), logger_(*logger), tick_(tick) {}

  // All earlier launches are in `tables`, or never will be.
  std::optional<jobs::Launch> Next(const jobs::JobTables& tables,
                                   int64_t wall_ms);

 private:
  struct Timer {
    uint64_t modify_index = 0;  // of the record that it was set by
    int64_t due_ms = 0;         // 0: never
  };

  bool IsDue(const jobs::JobTables& tables, const std::string& id,
             int64_t wall_ms);

  const env::Clock& clock_;
  Logger& logger_;
  const Duration tick_;
  Instant next_look_;
  std::map<std::string, Timer> timers_;  // by job
  std::deque<std::string> due_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_LAUNCHER_H_
