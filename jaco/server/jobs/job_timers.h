// The leader's timers for hosts, fences, drains, deployments and delayed
// evaluations.

#ifndef JACO_SERVER_JOBS_JOB_TIMERS_H_
#define JACO_SERVER_JOBS_JOB_TIMERS_H_

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/options.h"

namespace jaco::server {

// Timers are of one leadership, and go by its monotonic clock: each begins when
// this leader first sees its row. Those of drains and evaluations also end by
// the wall clock, so that elections do not prolong them for ever.
class JobTimers {
 public:
  struct Due {
    jobs::Expiries expiries;
    std::vector<std::string> evaluations;
  };

  JobTimers(const JobOptions& options, Instant now);

  // The time between two looks at all timers.
  static Duration TickOf(const JobOptions& options);

  void OnHeartbeat(const std::string& host_id, Instant now) {
    heard_[host_id] = now;
  }

  // Gives as many as one command may hold. The expiries are proposed at once:
  // no heartbeat comes in between.
  Due TakeDue(const jobs::JobTables& tables, Instant now, int64_t wall_ms);

 private:
  void FindSilent(const jobs::JobTables& tables, Instant now, Due& due);
  void FindFences(const jobs::JobTables& tables, Instant now, Due& due);
  void FindDrains(const jobs::JobTables& tables, Instant now, int64_t wall_ms,
                  Due& due);
  void FindStalls(const jobs::JobTables& tables, Instant now, Due& due);
  void FindRipe(const jobs::JobTables& tables, Instant now, int64_t wall_ms,
                Due& due);

  const JobOptions options_;
  Instant last_look_;
  Instant next_look_;
  Instant listening_since_;  // without a pause
  int64_t changes_left_ = 0;
  std::map<std::string, Instant> heard_;
  // These have the time when a row was first seen.
  std::map<uint64_t, Instant> fences_, drains_;
  std::map<std::string, Instant> delayed_;
  // This is by a version, the position of a group, and its progress_index.
  std::map<std::tuple<uint64_t, int, uint64_t>, Instant> stages_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_JOB_TIMERS_H_
