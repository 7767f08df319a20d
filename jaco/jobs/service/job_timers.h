// The leader's timers for heartbeats, fences, drains, deployments and delayed
// evaluations.

#ifndef JACO_JOBS_SERVICE_JOB_TIMERS_H_
#define JACO_JOBS_SERVICE_JOB_TIMERS_H_

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/options.h"

namespace jaco::jobs {

// Timers last for one leadership term and use the leader's monotonic clock.
// Each starts when this leader first sees its row. Drain and evaluation timers
// also expire by the wall clock, so that repeated elections cannot postpone
// them forever.
class JobTimers {
 public:
  struct Due {
    Expiries expiries;
    std::vector<std::string> evaluations;
  };

  JobTimers(const server::JobOptions& options, Instant now);

  // Returns the interval at which the timers are checked.
  static Duration TickOf(const server::JobOptions& options);

  void OnHeartbeat(const std::string& host_id, Instant now) {
    heard_[host_id] = now;
  }

  // Returns as many expired timers as fit in one command. The caller must
  // propose them immediately, before handling another heartbeat.
  Due TakeDue(const JobTables& tables, Instant now, int64_t wall_ms);

 private:
  void FindMissedHeartbeats(const JobTables& tables, Instant now, Due& due);
  void FindFences(const JobTables& tables, Instant now, Due& due);
  void FindDrains(const JobTables& tables, Instant now, int64_t wall_ms,
                  Due& due);
  void FindStalls(const JobTables& tables, Instant now, Due& due);
  void FindRipe(const JobTables& tables, Instant now, int64_t wall_ms,
                Due& due);

  const server::JobOptions options_;
  Instant last_look_;
  Instant next_look_;
  // Since when this server has been receiving heartbeats without interruption.
  Instant listening_since_;
  int64_t changes_left_ = 0;
  std::map<std::string, Instant> heard_;
  // These three maps record when each row was first seen.
  std::map<uint64_t, Instant> fences_, drains_;
  std::map<std::string, Instant> delayed_;
  // When each group's latest deployment progress was first seen, keyed by
  // version index, group index and the group's progress_index.
  std::map<std::tuple<uint64_t, int, uint64_t>, Instant> stages_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_JOB_TIMERS_H_
