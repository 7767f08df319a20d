// A reference model of the tasks of one allocation on its node. It receives the
// same inputs as the agent at the same instants, so it knows when each task
// must start, be checked, become healthy and stop.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_RUNNER_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_RUNNER_MODEL_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/agent/task_events.h"
#include "jaco/sim/cluster/jobs/agent/template_model.h"

namespace jaco::sim {

// The state that the models of one agent share.
struct AgentView {
  Findings& findings;
  jobs::Host node = {};  // Only the ID and the facts are set.
  Instant now = {};
  int64_t wall_ms = 0;
  TemplateInputs inputs = {};
  Instant inputs_replaced = {};
};

// Stands for the result of a log read that says that the log is complete.
inline constexpr char kLogIsComplete[] = "complete";

// The time within which an agent saves a change to its disk.
inline constexpr Duration kAgentSaveTime = Seconds(1);

class RunnerModel {
 public:
  // `view` must outlive the model.
  RunnerModel(const AgentView& view, const jobs::Assignment& assignment);

  // Reports actions that are overdue. Must be called before each input.
  void CheckDeadlines();

  // Inputs of the agent.
  void OnAssignment(const jobs::Assignment& assignment);
  void OnConfirmed(Instant asked);
  void OnAbandoned();
  void OnInputs();
  // Returns the name of the error that the request must get, an empty string
  // or kLogIsComplete for success, or nullopt if that is not known.
  std::optional<std::string> OnRequest(const jobs::AgentRequest& request);
  void OnRunning(const std::string& name);
  void OnEnded(const std::string& name, const agent::ProcessEnd& end);
  void OnProbeResult(Duration timeout, const agent::ProbeResult& result);
  void OnWritten(const std::string& name, bool succeeded);
  void OnAgentExit(bool was_saving);
  void OnAgentStart();

  // Outputs of the agent.
  void OnStart(const std::string& name, const agent::ProcessSpec& spec);
  void OnAttach(const std::string& name);
  // Says whether the agent is draining a running task. This counts only once a
  // template has called for a restart.
  void OnDraining(const std::string& name, bool drains);
  void OnStop(const std::string& name, const agent::StopPolicy& policy);
  void OnRenew(const std::string& name, Instant lease);
  void OnSignal(const std::string& name, absl::string_view signal);
  void OnProbe(const std::string& name, const agent::Probe& probe);
  void OnWrite(const std::string& name,
               const std::vector<agent::TaskFile>& files);
  void OnReport(const jobs::Report& report);

  // Reports a change that the agent has not reported, although it has been free
  // to send reports since `free_since`.
  void CheckReported(Instant free_since);
  // Called if the agent's state is no longer known, for example because it
  // crashed before a save. Only checks that need no state remain.
  void LoseTrack() { exact_ = false; }
  bool is_exact() const { return exact_; }
  bool MayRestartForTemplate() const;
  uint64_t mark() const { return assignment_.mark(); }

 private:
  enum class Phase { kWaiting, kStarting, kRunning, kDead };

  // A moment by both clocks. Only the wall clock survives an agent restart.
  struct Moment {
    Instant at;
    int64_t wall_ms = 0;
  };

  // The state that ends with a task's process.
  struct Attempt {
    bool IsRestarting() const {
      return restart_at.has_value() || draining_since.has_value() ||
             restart_signaled;
    }

    Moment running_since;
    std::optional<Instant> restart_at;
    bool unhealthy = false;  // True if a check caused the restart.
    bool restart_signaled = false;
    bool stop_signaled = false;
    bool renewal_due = false;
    // True once the agent may have rendered the files for the start.
    bool may_be_rendered = false;
    std::vector<std::string> files;
    std::optional<std::vector<std::string>> files_before_write;
    std::set<std::string> signals_after_write;
    // When a template first called for a restart, and the random time at which
    // the agent began it.
    std::optional<Instant> outdated_since;
    std::optional<Instant> draining_since;
    std::optional<Instant> restart_deadline;
    std::optional<Instant> write_deadline;
    // When a template called for the write, or when a failed write is repeated.
    Instant write_wanted_at;
  };

  struct Task {
    int position = 0;
    Phase phase = Phase::kWaiting;
    std::optional<Instant> earliest_start;
    Instant latest_start;
    int64_t interval_start_ms = 0;
    uint32_t interval_failures = 0;
    uint32_t restarts = 0;
    bool failed = false;
    bool succeeded = false;
    TemplateOutput output;
    TaskEvents events;
    std::multiset<std::string> signals_due;
    Attempt attempt;
  };

  struct Check {
    jobs::Service service;
    jobs::Check spec;
    std::optional<Moment> passing_since;
    jobs::CheckStatus status = jobs::CHECK_STATUS_PENDING;
    std::string output;
    Instant last_result;
    Instant last_counted;
    uint32_t failures = 0;
    bool has_passed = false;
    bool in_flight = false;
    bool obsolete = false;  // True if a task has exited since the probe began.
  };

  const jobs::Group& group() const { return assignment_.job().groups(0); }
  const jobs::Task& SpecOf(const Task& task) const {
    return group().tasks(task.position);
  }
  Task& Find(const std::string& name);
  void Fail(absl::string_view invariant, const Task* task,
            absl::string_view what) const;
  // Like Fail, but only if `what` is not empty, and even without exact state.
  void FailAlways(absl::string_view invariant, const Task* task,
                  absl::string_view what) const;
  bool IsOver() const;
  Duration ShutdownDelay(const Task& task) const;
  Instant StopTime(const Task& task) const;
  void UpdateStopping();
  void Settle();
  void CheckDeadlines(Task& task);
  void RestartByPolicy(Task& task);
  void Restart(Task& task, Duration least, Duration most);

  // Defined in runner_model_health.cc.
  Check* FindCheck(Duration timeout);
  bool Covers(const Check& check, const Task& task) const;
  std::optional<Instant> CheckedSince(const Check& check) const;
  Instant HealthyAt() const;
  void UpdateHealth();
  void CheckProbeDeadlines();
  std::string ReportDifference(const jobs::Report& report) const;
  std::string HealthDifference(const jobs::Report& report) const;

  // Defined in runner_model_templates.cc.
  void UpdateTemplateDeadlines(Task& task);
  bool RendersAtOnce(const Task& task) const;
  void FailForTemplate(Task& task);
  void CheckMissingKey(const Task& task, const jobs::TaskState& state) const;
  void CheckTemplateRestart(const Task& task);
  void CheckSplay(const Task& task, Duration splay, Duration waited);
  // Returns the length of one wave of restarts, and the number of waves.
  std::pair<Duration, int64_t> Waves() const;

  const AgentView& view_;
  jobs::Assignment assignment_;
  std::vector<Task> tasks_;
  std::vector<Check> checks_;
  bool exact_ = true;
  Instant last_change_;
  Instant assigned_at_;
  Moment agent_exit_;
  int skipped_splays_ = 0;
  std::optional<Instant> confirmed_at_;
  std::optional<Instant> stopping_since_;
  bool abandoned_ = false;
  bool lost_ = false;
  Instant version_since_;
  bool met_deadline_ = false;
  bool overdue_ = false;
  std::optional<jobs::Report> last_report_;
  std::optional<Instant> unreported_since_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_RUNNER_MODEL_H_
