// Restarts and signals the tasks of an allocation for a client.

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/agent/runner/alloc_runner.h"
#include "jaco/base/error.h"

namespace jaco::agent {

const jobs::TaskState* AllocRunner::FindTask(const std::string& name) const {
  for (const TaskRecord& task : record_.tasks()) {
    if (task.state().name() == name) return &task.state();
  }
  return nullptr;
}

absl::StatusOr<std::vector<int>> AllocRunner::Running(
    const std::string& task) const {
  if (!task.empty() && FindTask(task) == nullptr) {
    return MakeError(ErrorCode::kNotFound,
                     absl::StrCat("unknown task name \"", task, "\""));
  }
  std::vector<int> running;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (!task.empty() && group().tasks(i).name() != task) continue;
    if (IsRunning(i) && !IsStopping(i)) running.push_back(i);
  }
  if (!running.empty()) return running;
  return MakeError(ErrorCode::kConflict, "Task not running");
}

absl::Status AllocRunner::Restart(const std::string& task) {
  const auto running = Running(task);
  if (!running.ok()) return running.status();
  for (const int i : *running) {
    record_.mutable_tasks(i)->set_restart_asked(true);
    StopForRestart(i, "User requested the task to restart");
  }
  Step();
  return absl::OkStatus();
}

absl::Status AllocRunner::RestartAll() {
  if (record_.stopping() || MustStop()) {
    return MakeError(ErrorCode::kConflict, "Task not running");
  }
  record_.set_restarts_all(true);
  ++wanted_save_;
  Step();
  return absl::OkStatus();
}

std::unique_ptr<env::ByteStream> AllocRunner::Exec(
    const std::string& task) const {
  const auto running = Running(task);
  if (task.empty() || !running.ok()) return nullptr;
  return context_.outside.processes->Exec(IdOf(running->front()));
}

absl::Status AllocRunner::Signal(const std::string& task,
                                 const std::string& signal) {
  const auto running = Running(task);
  if (!running.ok()) return running.status();
  for (const int i : *running) {
    TrackerFor(i).Note("Signaling",
                       absl::StrCat("Task being sent signal ", signal));
    context_.outside.processes->Signal(IdOf(i), signal);
  }
  Step();
  return absl::OkStatus();
}

}  // namespace jaco::agent
