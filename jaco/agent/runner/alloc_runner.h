// Runs the tasks of one allocation on this node, in lifecycle order.

#ifndef JACO_AGENT_RUNNER_ALLOC_RUNNER_H_
#define JACO_AGENT_RUNNER_ALLOC_RUNNER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/runner/alloc_state.h"
#include "jaco/agent/runner/check_runner.h"
#include "jaco/agent/runner/record.pb.h"
#include "jaco/agent/runner/runner_context.h"
#include "jaco/agent/runner/setup/alloc_setup.h"
#include "jaco/agent/runner/setup/port_check.h"
#include "jaco/agent/runner/task_runner.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// A process is started only after its attempt has been written to disk, and
// after a server has confirmed to this agent process that the allocation should
// run. Must be used on the event loop thread.
class AllocRunner final : AllocSetup::Listener,
                          AllocState::Listener,
                          TaskRunner::Hooks {
 public:
  // `changed` is called whenever the result of MakeReport changes. It must not
  // call back into this object.
  AllocRunner(const RunnerContext& context, absl::AnyInvocable<void()> changed)
      : context_(context), alloc_(context, *this, std::move(changed)) {}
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
  void SaveAgain() { alloc_.SaveAgain(); }

  // These act on one task, or on all running tasks if `task` is empty. They
  // return not_found for an unknown task, and conflict if no such task is
  // running. Only a signal reaches a task that is stopping.
  absl::Status Restart(const std::string& task);
  absl::Status Signal(const std::string& task, const std::string& signal);
  // Stops all tasks, and starts them again in order, including the completed
  // hooks. Returns conflict if the allocation is stopping or over.
  absl::Status RestartAll();
  // Returns the attempts that may have a process.
  std::vector<ProcessId> BegunProcesses() const;
  // Returns the scripts for the running tasks' actions of this name.
  std::vector<std::pair<ProcessId, Probe>> ActionsNamed(
      absl::string_view name) const;
  // Returns a task that has such an action and is yet to run, or "".
  std::string StartingTaskWith(absl::string_view action_name) const;
  // See Processes::Exec. Returns null unless the task is running.
  std::unique_ptr<env::ByteStream> Exec(const std::string& task) const;

  const jobs::Assignment& assignment() const { return record_.assignment(); }
  // Returns a status report. The caller sets its revision.
  jobs::Report MakeReport() const;
  // Returns the state of a task, or null if there is no such task.
  const jobs::TaskState* FindTask(const std::string& name) const;
  TaskRunState StateOf(int task) const { return tasks_[task].state(); }
  // IsOver returns true if all tasks are dead and their networks are released.
  // ended_unix_ms returns when the last task finished.
  bool IsOver() const;
  int64_t ended_unix_ms() const;
  // Returns true if the allocation has yet to get its predecessor's disk.
  bool AwaitsDisk() const {
    return !assignment().disk_sources().empty() && !record_.has_disk();
  }
  bool is_confirmed() const { return alloc_.is_confirmed(); }
  bool is_stopping() const { return record_.stopping(); }
  bool is_saving() const { return alloc_.is_saving(); }
  // Returns true if the last attempt to write the record failed.
  bool is_unsaved() const { return alloc_.is_unsaved(); }
  // Returns the group's stop_on_client_after, or 0 if it is not set.
  Duration stop_after() const { return alloc_.stop_after(); }

 private:
  const jobs::Group& group() const { return alloc_.group(); }
  void Begin(jobs::Assignment assignment);
  void CreateRunners();
  Instant StepTasks();
  // Returns true if the tasks that come before `task` let it start.
  bool IsTurnOf(int task) const;
  // Returns true if the allocation must not start yet, because another one
  // that writes to one of its named volumes is still stopping.
  bool AwaitsVolume();
  // Restarts the running tasks. Returns true once no task has a process.
  bool StopAllForRestart(absl::string_view why);
  void StepRestartAll();
  void StepAddresses();
  absl::StatusOr<std::vector<int>> Running(const std::string& task,
                                           bool with_stopping = false) const;

  // AllocState::Listener.
  void Step() override;
  void OnSaveFailed(uint64_t first, uint64_t last,
                    const absl::Status& error) override;
  // TaskRunner::Hooks.
  std::optional<Instant> BlockedUntil(int task) override;
  std::set<std::string> CheckVariablesOf(int task) const override {
    return checks_->VariablesOf(task);
  }
  void OnTaskStarted(int task) override { checks_->OnTaskStarted(task); }
  void OnTaskExited(int task) override { checks_->OnTaskExited(task); }
  // AllocSetup::Listener.
  void OnSetupEvent(int task, absl::string_view type,
                    absl::string_view message) override;
  void OnSetupFailed(int task, absl::string_view type,
                     const absl::Status& error) override;
  void OnSetupStep() override;

  const RunnerContext& context_;
  AllocState alloc_;
  AllocationRecord& record_ = alloc_.record();
  PortCheck ports_;
  std::optional<AllocSetup> setup_;
  std::deque<TaskRunner> tasks_;  // In the order of the group's tasks.
  std::optional<CheckRunner> checks_;
  // True while the tasks stop because the addresses of their ports changed.
  bool readdressing_ = false;
  std::string awaited_writer_;  // The last allocation that AwaitsVolume found.
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_ALLOC_RUNNER_H_
