// All that the leader does about jobs by itself.

#ifndef JACO_SERVER_JOBS_JOB_LEADER_H_
#define JACO_SERVER_JOBS_JOB_LEADER_H_

#include <optional>
#include <string>

#include "jaco/server/jobs/collector.h"
#include "jaco/server/jobs/job_timers.h"
#include "jaco/server/jobs/launcher.h"
#include "jaco/server/jobs/planner.h"
#include "jaco/server/leader_task.h"
#include "jaco/server/lifecycle/node.h"

namespace jaco::server {

// One command is under way at a time, and each is made from a state that has
// all before it. A cluster without jobs and hosts costs nothing. Loop thread.
class JobLeader {
 public:
  // `node` outlives it.
  explicit JobLeader(Node* node);

  bool IsLeader() const { return task_.IsLeader(); }

  // Neither of the two calls back.
  void OnRowsChanged() { has_news_ = true; }
  void OnStateMoved();

  // The next two are for a server that leads.
  void OnHeartbeat(const std::string& host_id);
  void CollectNow();

 private:
  // The memory of one leadership.
  struct Reign {
    Reign(const JobOptions& options, const env::Environment& env)
        : timers(options, env.clock->Now()),
          planner(options, env.clock->Now()),
          collector(options, env.clock->Now()),
          launcher(env.clock, env.logger, JobTimers::TickOf(options)) {}

    JobTimers timers;
    Planner planner;
    Collector collector;
    Launcher launcher;
    bool has_launched = false;  // by the last command
  };

  Reign& PresentReign();
  bool HasRows() const;
  bool Look();
  std::optional<jobs::Command> NextCommand(Reign& reign);
  std::optional<jobs::Command> NextLaunch(Reign& reign);
  void Log(const jobs::Expiries& expiries) const;

  Node* const node_;
  LeaderTask task_;
  std::optional<Reign> reign_;
  bool has_news_ = false;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_JOB_LEADER_H_
