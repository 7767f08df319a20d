// Starts, restarts and stops the process of one task.

#ifndef JACO_AGENT_RUNNER_TASK_RUNNER_H_
#define JACO_AGENT_RUNNER_TASK_RUNNER_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/runner/alloc_state.h"
#include "jaco/agent/runner/setup/alloc_setup.h"
#include "jaco/agent/runner/setup/image_wait.h"
#include "jaco/agent/runner/setup/port_check.h"
#include "jaco/agent/runner/template_runner.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// See jaco/agent/README.md for the transitions. The state is not stored; a
// restarted agent derives it from the task's record.
enum class TaskRunState {
  kPending,   // Waits for its restart delay, its turn, setup or inputs.
  kPrepared,  // Waits for the attempt to be saved and for the port check.
  kStarting,  // The supervisor has not reported a running process yet.
  kRunning,
  kDraining,    // Is out of the service catalog, and is about to restart.
  kRestarting,  // Was told to stop, and will start again.
  kStopping,    // Was told to stop permanently.
  kDead,
};

bool IsValidTransition(TaskRunState from, TaskRunState to);

// Only a restart for a failing check counts against the restart policy. Only a
// requested restart is stored, and only one for a template can be cancelled.
enum class RestartCause { kRequest, kTemplate, kCheck };

class TaskRunner final : TemplateRunner::Task {
 public:
  // What a task needs from the other runners of its allocation.
  class Hooks {
   public:
    virtual ~Hooks() = default;

    // Returns nullopt if the task may begin its setup, or else when to ask
    // again at the latest.
    virtual std::optional<Instant> BlockedUntil(int task) = 0;
    // Returns the names of the task's variables that checks use.
    virtual std::set<std::string> CheckVariablesOf(int task) const = 0;
    virtual void OnTaskStarted(int task) = 0;
    virtual void OnTaskExited(int task) = 0;
  };

  // `index` is the task's position in its group and in the record.
  TaskRunner(AllocState& alloc, AllocSetup& setup, PortCheck& ports, int index,
             Hooks& hooks);

  // Continues from a stored record, and attaches to its process, if any.
  void Restore();
  // Does the work that is due. Returns when to call it again.
  Instant Step();
  // Restarts a running task. Unless a check has failed, the task first leaves
  // the service catalog and the ingress for its shutdown_delay.
  void Restart(RestartCause cause, absl::string_view why);
  void Signal(const std::string& signal);
  void RenewLease();
  // Fails a task that has no process and is not dead.
  void Fail(absl::string_view type, absl::string_view message);
  // Releases the secrets and the network of a dead task.
  void Release();
  // Makes a dead task pending again.
  void Rerun();

  void OnInputs() { templates_.Invalidate(); }
  void OnSetupFailed(absl::string_view type, const absl::Status& error);
  void OnSaveFailed(uint64_t first, uint64_t last, const absl::Status& error);

  TaskRunState state() const { return state_; }
  bool is_dead() const { return state_ == TaskRunState::kDead; }
  // Returns true from the request to start or attach until the process exits.
  bool has_process() const override;
  // Returns true if the process was last known to run, even if it is stopping.
  bool is_running() const {
    return record_.state().phase() == jobs::TASK_PHASE_RUNNING;
  }
  bool is_restarting() const override { return restart_.has_value(); }
  Instant running_since() const override { return running_since_; }
  // Returns true if this agent process has seen the task run. After a reboot,
  // tasks therefore start in their original order.
  bool has_run() const { return has_run_; }
  void clear_has_run() { has_run_ = false; }
  const TemplateRunner& templates() const { return templates_; }

 private:
  struct Attempt {
    ProcessSpec spec;
    uint64_t change;  // The change of the record that has this attempt.
  };
  struct PlannedRestart {
    RestartCause cause;
    Instant stop_at;
    uint64_t change;  // For a template, the change of the record that notes it.
  };

  const jobs::Task& config() const { return alloc_.group().tasks(index_); }
  jobs::RestartPolicy EffectiveRestartPolicy() const;
  void TransitionTo(TaskRunState next);
  void CheckInvariants() const;
  // These return when the next step is due.
  Instant Prepare();
  Instant AwaitInputs();
  Instant Drain();
  Instant CancelRestart();
  Instant Stop();
  void Start();
  void RestartForTemplate() override;
  void ScheduleRestart(RestartCause cause);
  Processes::Observer MakeObserver();
  void OnRunning();
  void OnExit(const ProcessEnd& end);

  AllocState& alloc_;
  AllocSetup& setup_;
  PortCheck& ports_;
  const int index_;
  TaskRecord& record_;
  Hooks& hooks_;
  TemplateRunner templates_;
  ImageWait image_;
  TaskRunState state_ = TaskRunState::kPending;
  std::optional<Attempt> attempt_;  // Set in kPrepared.
  // Set in kDraining and kRestarting, and kept if kStopping follows them.
  std::optional<PlannedRestart> restart_;
  Instant start_at_;  // When the next attempt may begin.
  Instant running_since_;
  // When a poststop task stops waiting for the inputs of its templates.
  std::optional<Instant> give_up_at_;
  bool has_run_ = false;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_TASK_RUNNER_H_
