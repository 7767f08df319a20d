// The leader's background work for jobs: timers, scheduling, periodic launches
// and garbage collection.

#ifndef JACO_JOBS_SERVICE_JOB_LEADER_H_
#define JACO_JOBS_SERVICE_JOB_LEADER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/jobs/service/collector.h"
#include "jaco/jobs/service/copies/copy_schedule.h"
#include "jaco/jobs/service/job_timers.h"
#include "jaco/jobs/service/launcher.h"
#include "jaco/jobs/service/planner.h"
#include "jaco/server/leader_task.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

// Only one command is in flight at a time, and each is computed from a state
// that includes all earlier commands. A cluster without jobs and nodes causes
// no work. Must be used on the event loop thread.
class JobLeader {
 public:
  // `node` must outlive this object.
  explicit JobLeader(server::NodeHandle* node);

  bool IsLeader() const { return task_.IsLeader(); }

  // Neither of these runs callbacks synchronously.
  void OnRowsChanged() { has_updates_ = true; }
  void OnStateMoved();

  // Call these only on the leader.
  void OnHeartbeat(const std::string& host_id);
  void OnClock(const std::string& host_id, int64_t wall_ms);
  void CollectNow();

 private:
  // State that is discarded when leadership is lost.
  struct LeaderState {
    LeaderState(const server::JobOptions& options, const env::Environment& env)
        : timers(options, env.clock->Now()),
          planner(options, env.clock->Now()),
          collector(options, env.clock->Now()),
          launcher(env.clock, env.logger, JobTimers::TickOf(options)) {}

    JobTimers timers;
    Planner planner;
    Collector collector;
    Launcher launcher;
    CopySchedule copies;
    // True if the last command was a periodic launch.
    bool has_launched = false;
  };

  LeaderState& CurrentLeaderState();
  bool HasRows() const;
  bool Look();
  std::optional<Command> NextCommand(LeaderState& leader_state);
  std::optional<Command> NextLaunch(LeaderState& leader_state);
  void Log(const Expiries& expiries) const;

  server::NodeHandle* const node_;
  server::LeaderTask task_;
  std::optional<LeaderState> leader_state_;
  bool has_updates_ = false;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_JOB_LEADER_H_
