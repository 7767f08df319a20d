// The leader's evaluation broker and worker. It picks the next evaluations and
// runs the scheduler on them.

#ifndef JACO_JOBS_SERVICE_PLANNER_H_
#define JACO_JOBS_SERVICE_PLANNER_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>

#include "jaco/base/time.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/scheduler/round.h"
#include "jaco/server/options.h"

namespace jaco::jobs {

// The queues are the open evaluations in the replicated state, so nothing is
// lost when a new leader creates a new planner.
class Planner {
 public:
  struct Moment {
    Instant now;
    int64_t wall_ms = 0;
    uint64_t seed = 0;
  };

  Planner(const server::JobOptions& options, Instant now);

  // Records that the delayed evaluation with this ID is due.
  void OnEvaluationDue(const std::string& id) { ripe_.insert(id); }

  // Returns the plans for one command, doing a bounded amount of work. Earlier
  // plans must have been applied or dropped.
  Plans Next(const JobTables& tables, const Moment& moment);
  // Returns true if `Next` has more work to do even if the tables do not
  // change.
  bool IsBusy() const { return !blocked_.empty() || !sweep_.empty(); }

 private:
  class Batch;

  void PlanRipe(Batch& batch);
  void PlanBlocked(Batch& batch, Instant now);
  void ListForSweep(const JobTables& tables, Instant now);
  void Sweep(Batch& batch, Instant now);

  const server::JobOptions options_;
  std::set<std::string> ripe_;
  // The blocked evaluations that the current pass has not tried yet, most
  // urgent first, and the capacity_epoch at which the pass started.
  std::deque<std::string> blocked_;
  std::optional<uint64_t> tried_with_;
  Instant next_pass_;
  size_t active_copies_ = 0;  // The operations on volumes at the last call.
  std::deque<std::string> sweep_;  // The IDs of the jobs left to check.
  Instant next_sweep_;
  // The capacity_epoch at which rebalancing jobs were last checked.
  std::optional<uint64_t> balanced_with_;
  Instant next_balance_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_PLANNER_H_
