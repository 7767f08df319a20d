// The leader's broker and worker: it chooses the evaluations whose turn it is,
// and has the scheduler plan them.

#ifndef JACO_SERVER_JOBS_PLANNER_H_
#define JACO_SERVER_JOBS_PLANNER_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>

#include "jaco/base/time.h"
#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/scheduler/round.h"
#include "jaco/server/options.h"

namespace jaco::server {

// The queues are the open evaluations of the state, so a new planner, as that
// of a new leadership, has lost nothing.
class Planner {
 public:
  struct Moment {
    Instant now;
    int64_t wall_ms = 0;
    uint64_t seed = 0;
  };

  Planner(const JobOptions& options, Instant now);

  // The delayed evaluation with this id has waited long enough.
  void OnRipe(const std::string& id) { ripe_.insert(id); }

  // Makes the plans for one command, with a bounded effort. All earlier ones
  // are in `tables`, or never will be.
  jobs::Plans Next(const jobs::JobTables& tables, const Moment& moment);
  // Whether Next has more to look at, though nothing changes.
  bool IsBusy() const { return !blocked_.empty() || !sweep_.empty(); }

 private:
  class Batch;

  void PlanRipe(Batch& batch);
  void PlanBlocked(Batch& batch, Instant now);
  void ListForSweep(const jobs::JobTables& tables, Instant now);
  void Sweep(Batch& batch, Instant now);

  const JobOptions options_;
  std::set<std::string> ripe_;
  // The blocked evaluations that this pass has yet to try, the most urgent
  // first, and the room that the pass began with.
  std::deque<std::string> blocked_;
  std::optional<uint64_t> tried_with_;
  Instant next_pass_;
  std::deque<std::string> sweep_;  // ids of jobs
  Instant next_sweep_;
  // The room with which the jobs that rebalance were last looked at.
  std::optional<uint64_t> balanced_with_;
  Instant next_balance_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_PLANNER_H_
