// Runs the tasks of one allocation on this node.

#ifndef JACO_AGENT_RUNNER_ALLOC_RUNNER_H_
#define JACO_AGENT_RUNNER_ALLOC_RUNNER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/agent/runner/change_delays.h"
#include "jaco/agent/runner/record.pb.h"
#include "jaco/agent/runner/runner_context.h"
#include "jaco/agent/runner/setup/alloc_setup.h"
#include "jaco/agent/runner/setup/port_check.h"
#include "jaco/agent/runner/task_spec.h"
#include "jaco/agent/runner/task_state_tracker.h"

namespace jaco::agent {

// A process is started only after its attempt has been written to disk, and
// after a server has confirmed to this agent process that the allocation should
// run. Must be used on the event loop thread.
class AllocRunner final : AllocSetup::Listener {
 public:
  // `changed` is called whenever the result of MakeReport changes. It must not
  // call back into this object.
  AllocRunner(const RunnerContext& context, absl::AnyInvocable<void()> changed)
      : context_(context), changed_(std::move(changed)) {}
  // Destroy a runner only when IsOver returns true, or when the agent shuts
  // down.
  ~AllocRunner() override { context_.outside.loop->Cancel(timer_); }
  AllocRunner(const AllocRunner&) = delete;
  AllocRunner& operator=(const AllocRunner&) = delete;

  // One of these two must be called first. An assignment must have exactly one
  // group.
  void Restore(AllocationRecord record);
  void Assign(jobs::Assignment assignment);

  // Records that the response to a poll sent at `asked` listed this allocation.
  void Confirm(Instant asked);
  // Stops the allocation because the servers no longer assign it to this node.
  void Abandon();

  // Returns the inputs of the tasks that are neither dead nor stopping.
  jobs::InputNames WantedInputs() const;
  // Notifies the runner that the shared inputs have changed.
  void OnInputs();
  // Notifies the runner that the node's facts have changed.
  void OnFacts() { Step(); }
  void OnView() {
    if (setup_->awaits_view()) Step();
  }

  // Retries writing the record if the last write failed.
  void SaveAgain();

  // These act on one task, or on all running tasks if `task` is empty. They
  // return not_found for an unknown task, and conflict if no such task is
  // running.
  absl::Status Restart(const std::string& task);
  absl::Status Signal(const std::string& task, const std::string& signal);
  // Stops all tasks, and starts them again in order, including the completed
  // hooks. Returns conflict if the allocation is stopping or over.
  absl::Status RestartAll();
  // See env::Processes::Exec. Returns null unless the task is running.
  std::unique_ptr<env::ByteStream> Exec(const std::string& task) const;

  const jobs::Assignment& assignment() const { return record_.assignment(); }
  // Returns a status report. The caller sets its revision.
  jobs::Report MakeReport() const;
  // Returns the state of a task, or null if there is no such task.
  const jobs::TaskState* FindTask(const std::string& name) const;
  // IsOver returns true if all tasks are dead and their networks are released.
  // ended_unix_ms returns when the last task finished.
  bool IsOver() const;
  int64_t ended_unix_ms() const;
  // Returns true if the allocation has yet to get its predecessor's disk.
  bool AwaitsDisk() const {
    return !assignment().disk_sources().empty() && !record_.has_disk();
  }
  bool is_confirmed() const { return confirmed_; }
  bool is_stopping() const { return record_.stopping(); }
  bool is_saving() const { return saving_; }
  // Returns true if the last attempt to write the record failed.
  bool is_unsaved() const { return unsaved_; }
  // Returns the group's stop_on_client_after, or 0 if it is not set.
  Duration stop_after() const;

 private:
  // The in-memory part of a task's state.
  struct Live {
    Instant due;            // When the next attempt starts.
    Instant running_since;  // When the current attempt started running.
    // The sequence number of the save that writes this attempt to disk.
    uint64_t save = 0;
    bool followed = false;
    bool stop_sent = false;
    // True if this agent process has seen the task run. After a reboot, tasks
    // therefore start in their original order.
    bool has_run = false;
    // When a poststop task stops waiting for the inputs of its templates.
    std::optional<Instant> give_up_at = {};
    std::unique_ptr<TaskRenderer> renderer = {};  // Null if the task is dead.
    // The process to start once the attempt has been saved.
    std::optional<ProcessSpec> spec = {};
    bool restarts = false;   // True if the task is being stopped for a restart.
    bool unhealthy = false;  // True if a failing check caused that restart.
    // When to send the stop signal for the restart.
    std::optional<Instant> restart_at = {};
    jobs::InputNames inputs = {};
    bool outdated = true;  // True if the templates must be rendered again.
    // When to rewrite the files and when to restart the task. These are set
    // once a template has changed and its random delay (splay) has been chosen.
    std::optional<Instant> renew_at = {};
    std::optional<Instant> recycle_at = {};
    bool writing = false;
    // When to render again because a template's `wait` ends, or to retry.
    std::optional<Instant> render_at = {};
    std::map<int, ChangeWait> waits = {};  // By the position of the template.
    RestartDamper damper = {};
    // The values of the record's `check_variables`. A restarted agent lacks
    // them until it has rendered the templates.
    std::optional<jobs::Variables::Values> check_variables = {};
  };
  // The outputs that differ from what a running task has.
  struct Changes {
    std::vector<int> rewritten;  // Those that need no restart.
    bool needs_restart = false;
    int64_t signal_splay_ns = 0;
    int64_t restart_splay_ns = 0;
    RestartDamper::Change hashes;  // Of the outputs that restart the task.
  };
  // The in-memory part of a check's state.
  struct Watch {
    int service = 0;
    int check = 0;
    int task = -1;  // The index of the checked task, or -1 for the group.
    Instant due = {};
    Instant passing_since = {};
    // The time of the last failure that counted toward a restart.
    Instant counted_at = {};
    uint32_t failures = 0;
    // The number of consecutive results that contradict the status.
    uint32_t contrary = 0;
    uint64_t round = 0;  // Incremented when a checked task exits.
    bool asking = false;
    bool has_passed = false;  // True if the check has passed in this round.
  };

  const jobs::Group& group() const { return assignment().job().groups(0); }
  Instant Now() const { return context_.outside.clock->Now(); }
  int64_t WallMs() const;
  TaskStateTracker TrackerFor(int task);
  ProcessId IdOf(int task) const;
  Processes::Observer Follow(int task);
  void Begin(jobs::Assignment assignment);
  void TakeAssignment();
  bool IsRunning(int task) const;
  bool IsDead(int task) const;
  // Restarts a task. Unless the task is unhealthy, it is first removed from the
  // service catalog and the ingress for its shutdown_delay.
  void StopForRestart(int task, absl::string_view why);
  void ScheduleRestart(int task);
  Duration DelayOf(int task) const;

  // Does all work that is due and sets the timer for the next step.
  void Step();
  Instant StepTasks();
  Instant StepTask(int task);
  Instant StepProcess(int task);
  Instant BeginAttempt(int task);
  Instant AwaitInputs(int task);
  Instant StopTask(int task);
  Instant StepHealth();
  bool HasLease() const;
  void OnEnded(int task, const ProcessEnd& end);
  void Change();
  void Save();
  void OnSaved(uint64_t save, const absl::Status& status);
  absl::StatusOr<std::vector<int>> Running(const std::string& task) const;

  // Defined in alloc_runner_lifecycle.cc.
  bool MustStop() const;
  // Returns true if the task must stop, or must not start any more.
  bool IsStopping(int task) const;
  // Returns true if the tasks that come before `task` let it start.
  bool IsTurnOf(int task) const;
  // Returns true if the allocation must not start yet, because another one
  // that writes to one of its named volumes is still stopping.
  bool AwaitsVolume();
  // Returns true if only sidecars and poststop tasks are not dead.
  bool IsWorkDone() const;
  // Returns since when the tasks have been in their intended states, or
  // Instant::Never() if they are not.
  Instant SteadySince() const;
  // Returns true if a main task is done once it exits with status 0.
  bool MayComplete() const;
  // Returns true if the tasks may complete and have done their work.
  bool HasSucceeded() const;
  jobs::RestartPolicy RestartPolicyOf(int task) const;
  // Restarts the running tasks. Returns true once no task has a process.
  bool StopAllForRestart(absl::string_view why);
  void FollowRestartOfAll();
  void FollowAddresses();
  void ReleaseDeadTasks();
  void OnSetupEvent(int task, absl::string_view type,
                    absl::string_view message) override;
  void OnSetupFailed(int task, absl::string_view type,
                     const absl::Status& error) override;
  void OnSetupStep() override;

  // Defined in alloc_runner_checks.cc.
  void ListChecks();
  const jobs::Check& CheckOf(const Watch& watch) const;
  bool Covers(const Watch& watch, int task) const;
  // Returns the time since which all checked tasks have been running, or
  // Instant::Never() if one is not running.
  Instant RunningSince(const Watch& watch) const;
  // Returns the task whose variables and sandbox the check uses.
  int TaskOf(const Watch& watch) const;
  // The first is for a new attempt, and the second for a restored one.
  void ChooseCheckVariables(int task, const RenderedTask& rendered);
  void KeepCheckVariables(int task, const RenderedTask& rendered);
  bool LacksVariables(const Watch& watch) const;
  Instant StepChecks();
  void Ask(size_t position);
  void OnAnswer(size_t position, const ProbeResult& result);
  void SetCheckState(size_t position, jobs::CheckStatus status,
                     const std::string& output);
  void PassInitially(int task);
  void CountFailure(Watch& watch);
  void ResetChecks(int task);
  // Like SteadySince, but the checks must be passing too.
  Instant PassingSince() const;

  // Defined in alloc_runner_templates.cc. `Render` returns nullopt if inputs
  // have not been fetched yet or rendering fails. With `starts`, it also
  // requires everything that a new process needs.
  std::optional<RenderedTask> Render(int task, bool starts);
  void MakeRenderer(int task);
  void StoreSecrets(int task);
  void RecordTemplateError(int task, const absl::Status& error);
  void ClearTemplateError(int task);
  Changes ChangesOf(int task, const std::vector<TaskOutput>& outputs);
  Duration DampingOf(int task, const Changes& changes);
  Instant StepTemplates(int task);
  void FollowChanges(int task, bool renews, bool recycles);
  Duration WaitForWave(Duration after) const;
  void Renew(int task, const std::vector<TaskOutput>& outputs,
             const std::vector<int>& changed);
  void RunChangeScript(int task, const jobs::ChangeScript& script);

  const RunnerContext& context_;
  absl::AnyInvocable<void()> changed_;
  AllocationRecord record_;
  std::vector<Live> tasks_;
  std::optional<AllocSetup> setup_;
  PortCheck ports_;
  // True while the tasks stop because the addresses of their ports changed.
  bool readdressing_ = false;
  std::string awaited_writer_;  // The last allocation that AwaitsVolume found.
  // True once an attempt to write the record has finished.
  bool recorded_ = false;
  bool confirmed_ = false;
  bool abandoned_ = false;
  bool healthy_ = false;
  std::vector<Watch> watches_;  // In the same order as the record's checks.
  // The job version, when the runner received it, and whether the allocation
  // has missed its healthy deadline since.
  uint64_t version_ = 0;
  Instant version_since_;
  bool overdue_ = false;
  // Guards the callbacks of checks, writes and saves, which may run after the
  // runner has been destroyed.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  Instant lease_;
  Instant stopping_since_;
  // The sequence numbers of the latest requested save and the latest completed
  // save.
  uint64_t wanted_save_ = 0;
  uint64_t done_save_ = 0;
  bool saving_ = false;
  bool unsaved_ = false;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_ALLOC_RUNNER_H_
