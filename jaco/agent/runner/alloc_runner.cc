#include "jaco/agent/runner/alloc_runner.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/runner/lifecycle.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::agent {
namespace {

constexpr Duration kVolumeWaitPause = Milliseconds(250);

bool Runs(const TaskRecord& task) {
  return task.state().phase() == jobs::TASK_PHASE_RUNNING;
}

bool HasStarted(const TaskRecord& task) {
  return task.state().start_unix_ms() != 0;
}

}  // namespace

// ---- Updates from the servers.

void AllocRunner::Restore(AllocationRecord record) {
  alloc_.Restore(std::move(record));
  CreateRunners();
  for (TaskRunner& task : tasks_) task.Restore();
  checks_->OnAssignment();
  checks_->Restore();
  Step();
}

// An in-place update only changes parts of the job that no running process
// depends on.
void AllocRunner::Assign(jobs::Assignment assignment) {
  if (tasks_.empty()) {
    Begin(std::move(assignment));
    CreateRunners();
  } else if (assignment.mark() != record_.assignment().mark()) {
    if (assignment.job().groups(0).tasks_size() != record_.tasks_size()) {
      *assignment.mutable_job() = record_.assignment().job();
    }
    *record_.mutable_assignment() = std::move(assignment);
    alloc_.MarkDirty();
  }
  checks_->OnAssignment();
  Step();
}

// Initializes a new allocation. If the servers say that it has already run but
// the agent has no record of it, it may have had side effects. It is then
// marked as lost instead of being run again.
void AllocRunner::Begin(jobs::Assignment assignment) {
  *record_.mutable_assignment() = std::move(assignment);
  record_.set_lost(record_.assignment().has_run());
  for (int i = 0; i < group().tasks_size(); ++i) {
    record_.add_tasks()->mutable_state()->set_name(group().tasks(i).name());
    if (record_.lost()) {
      alloc_.TrackerFor(i).Note("Failed Restoring Task",
                                "The agent has no record of it");
    } else {
      alloc_.TrackerFor(i).Note("Received", "Task received by client");
    }
  }
}

void AllocRunner::CreateRunners() {
  JACO_CHECK(tasks_.empty() && record_.tasks_size() == group().tasks_size());
  setup_.emplace(context_, record_, static_cast<AllocSetup::Listener&>(*this));
  for (int i = 0; i < record_.tasks_size(); ++i) {
    tasks_.emplace_back(alloc_, *setup_, ports_, i, static_cast<Hooks&>(*this));
  }
  checks_.emplace(alloc_, *setup_, tasks_);
}

void AllocRunner::Confirm(Instant asked) {
  const bool leased = stop_after() > Duration();
  if (alloc_.is_confirmed() && !leased) return;
  alloc_.Confirm(asked);
  if (leased) {
    for (TaskRunner& task : tasks_) task.RenewLease();
  }
  Step();
}

void AllocRunner::Abandon() {
  if (alloc_.is_abandoned()) return;
  alloc_.Abandon();
  Step();
}

void AllocRunner::OnInputs() {
  for (TaskRunner& task : tasks_) task.OnInputs();
  Step();
}

// ---- The order of the tasks.

void AllocRunner::Step() {
  StepAddresses();
  StepRestartAll();
  Instant next = StepTasks();
  if (!record_.stopping()) next = std::min(next, checks_->StepChecks());
  next = std::min(next, checks_->StepHealth(IsOver()));
  alloc_.Save();
  env::EventLoop& loop = *context_.outside.loop;
  loop.Cancel(std::exchange(timer_, 0));
  if (next == Instant::Never()) return;
  timer_ = loop.After(next - alloc_.Now(), [this] { Step(); });
}

// A task that dies may let others start or stop, so the pass is then repeated.
Instant AllocRunner::StepTasks() {
  for (;;) {
    if (!record_.stopping() && !AreAllDead(record_) && alloc_.MustStop()) {
      alloc_.BeginStopping();
    }
    for (TaskRunner& task : tasks_) {
      if (task.is_dead()) task.Release();
    }
    if (AreAllDead(record_)) setup_->ReleaseAll();
    Instant next = Instant::Never();
    bool has_died = false;
    for (int i = 0; i < record_.tasks_size(); ++i) {
      if (tasks_[i].is_dead()) continue;
      next = std::min(next, tasks_[i].Step());
      if (!tasks_[i].is_dead()) continue;
      setup_->Release(i);
      has_died = true;
    }
    if (!has_died) return next;
  }
}

std::optional<Instant> AllocRunner::BlockedUntil(int task) {
  if (AwaitsVolume()) return alloc_.Now() + kVolumeWaitPause;
  if (readdressing_ || record_.restarts_all() || !IsTurnOf(task))
    return Instant::Never();
  return std::nullopt;
}

bool AllocRunner::IsTurnOf(int task) const {
  const jobs::Task& own = group().tasks(task);
  if (IsPrestart(own)) return true;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (record_.tasks(i).succeeded()) continue;
    const jobs::Task& other = group().tasks(i);
    if (IsPoststop(own)) {
      if (!IsPoststop(other) && !tasks_[i].is_dead()) return false;
    } else if (IsPrestart(other) || (IsMain(other) && !IsMain(own))) {
      if (IsEphemeral(other) || !tasks_[i].has_run()) return false;
    }
  }
  return true;
}

// The servers order only allocations of the same name, so they do not cover a
// group or a job that was renamed.
bool AllocRunner::AwaitsVolume() {
  if (record_.stopping() ||
      absl::c_any_of(record_.tasks(),
                     [](const TaskRecord& one) { return one.attempt() > 0; })) {
    return false;
  }
  const auto writer = context_.agent.FindPreviousWriter(assignment());
  if (!writer.has_value()) return false;
  if (awaited_writer_ != writer->allocation_id) {
    awaited_writer_ = writer->allocation_id;
    OnSetupEvent(AllocSetup::kGroup, "Task Setup",
                 absl::StrCat("Waiting for allocation ", awaited_writer_,
                              " to stop writing to ", writer->place));
  }
  return true;
}

bool AllocRunner::StopAllForRestart(absl::string_view why) {
  bool has_processes = false;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    has_processes |= record_.tasks(i).begun();
    if (!tasks_[i].is_running() || record_.tasks(i).restart_asked()) continue;
    tasks_[i].Restart(RestartCause::kRequest, why);
  }
  return !has_processes;
}

void AllocRunner::StepRestartAll() {
  if (!record_.restarts_all()) return;
  if (record_.stopping() || alloc_.MustStop())
    return record_.clear_restarts_all();
  if (!StopAllForRestart("User requested all tasks to restart")) return;
  record_.clear_restarts_all();
  alloc_.MarkDirty();
  for (int i = 0; i < record_.tasks_size(); ++i) {
    tasks_[i].clear_has_run();
    if (tasks_[i].is_dead() && !IsMain(group().tasks(i))) tasks_[i].Rerun();
  }
}

// Variables and port mappings contain the node's addresses. When those change,
// all tasks stop, and start again in new networks.
void AllocRunner::StepAddresses() {
  std::string addresses;
  for (const jobs::Port& port : assignment().ports()) {
    absl::StrAppend(&addresses, jobs::AddressOf(port, context_.options.facts),
                    " ");
  }
  if (record_.addresses().empty()) record_.set_addresses(addresses);
  readdressing_ = record_.addresses() != addresses && !record_.stopping() &&
                  !AreAllDead(record_);
  if (!readdressing_) return;
  if (!StopAllForRestart("The node's address has changed")) {
    JACO_RARE("agent: a new address restarts a task");
    return;
  }
  setup_->ReleaseAll();
  if (!setup_->IsIdle()) return;
  for (TaskRunner& task : tasks_) task.clear_has_run();
  record_.set_addresses(addresses);
  readdressing_ = false;
}

// ---- Results of the setup and of saves.

void AllocRunner::OnSetupEvent(int task, absl::string_view type,
                               absl::string_view message) {
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (task == i || task == AllocSetup::kGroup)
      alloc_.TrackerFor(i).Note(type, message);
  }
}

void AllocRunner::OnSetupFailed(int task, absl::string_view type,
                                const absl::Status& error) {
  if (task != AllocSetup::kGroup)
    return tasks_[task].OnSetupFailed(type, error);
  JACO_RARE("agent: the setup of an allocation fails");
  for (TaskRunner& one : tasks_) {
    if (!one.is_dead() && !one.has_process()) one.Fail(type, error.message());
  }
}

void AllocRunner::OnSetupStep() {
  if (AreAllDead(record_)) alloc_.NotifyChanged();
  Step();
}

void AllocRunner::OnSaveFailed(uint64_t first, uint64_t last,
                               const absl::Status& error) {
  for (TaskRunner& task : tasks_) task.OnSaveFailed(first, last, error);
}

// ---- Requests from clients.

absl::StatusOr<std::vector<int>> AllocRunner::Running(
    const std::string& task, bool with_stopping) const {
  if (!task.empty() && FindTask(task) == nullptr) {
    return MakeError(ErrorCode::kNotFound,
                     absl::StrCat("unknown task name \"", task, "\""));
  }
  std::vector<int> running;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (!task.empty() && group().tasks(i).name() != task) continue;
    if (tasks_[i].is_running() && (with_stopping || !alloc_.IsStopping(i)))
      running.push_back(i);
  }
  if (!running.empty()) return running;
  return MakeError(ErrorCode::kConflict, "Task not running");
}

absl::Status AllocRunner::Restart(const std::string& task) {
  const auto running = Running(task);
  if (!running.ok()) return running.status();
  for (const int i : *running) {
    tasks_[i].Restart(RestartCause::kRequest,
                      "User requested the task to restart");
  }
  Step();
  return absl::OkStatus();
}

absl::Status AllocRunner::RestartAll() {
  if (record_.stopping() || alloc_.MustStop()) {
    return MakeError(ErrorCode::kConflict, "Task not running");
  }
  record_.set_restarts_all(true);
  alloc_.MarkDirty();
  Step();
  return absl::OkStatus();
}

std::unique_ptr<env::ByteStream> AllocRunner::Exec(
    const std::string& task) const {
  const auto running = Running(task);
  if (task.empty() || !running.ok()) return nullptr;
  return context_.outside.processes->Exec(alloc_.IdOf(running->front()));
}

absl::Status AllocRunner::Signal(const std::string& task,
                                 const std::string& signal) {
  const auto running = Running(task, /*with_stopping=*/true);
  if (!running.ok()) return running.status();
  for (const int i : *running) tasks_[i].Signal(signal);
  Step();
  return absl::OkStatus();
}

// ---- Queries.

const jobs::TaskState* AllocRunner::FindTask(const std::string& name) const {
  for (const TaskRecord& task : record_.tasks()) {
    if (task.state().name() == name) return &task.state();
  }
  return nullptr;
}

std::vector<ProcessId> AllocRunner::BegunProcesses() const {
  std::vector<ProcessId> ids;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (record_.tasks(i).begun()) ids.push_back(alloc_.IdOf(i));
  }
  return ids;
}

std::vector<std::pair<ProcessId, Probe>> AllocRunner::ActionsNamed(
    absl::string_view name) const {
  std::vector<std::pair<ProcessId, Probe>> scripts;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    for (const jobs::Action& action : group().tasks(i).actions()) {
      if (action.name() != name || !tasks_[i].is_running()) continue;
      scripts.emplace_back(
          alloc_.IdOf(i),
          Probe{.kind = Probe::Kind::kScript,
                .command = action.command(),
                .args = {action.args().begin(), action.args().end()}});
    }
  }
  return scripts;
}

std::string AllocRunner::StartingTaskWith(absl::string_view action_name) const {
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (tasks_[i].is_running() || tasks_[i].is_dead() || alloc_.IsStopping(i))
      continue;
    for (const jobs::Action& action : group().tasks(i).actions()) {
      if (action.name() == action_name) return group().tasks(i).name();
    }
  }
  return "";
}

jobs::InputNames AllocRunner::WantedInputs() const {
  jobs::InputNames names;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (tasks_[i].is_dead() || alloc_.IsStopping(i)) continue;
    const jobs::InputNames& inputs = tasks_[i].templates().inputs();
    names.insert(inputs.begin(), inputs.end());
  }
  return names;
}

bool AllocRunner::IsOver() const {
  return AreAllDead(record_) && setup_->IsIdle();
}

int64_t AllocRunner::ended_unix_ms() const {
  int64_t last = 0;
  for (const TaskRecord& task : record_.tasks()) {
    last = std::max(last, task.state().finish_unix_ms());
  }
  return last;
}

// The report has a terminal status only once all processes have exited.
jobs::Report AllocRunner::MakeReport() const {
  const auto& tasks = record_.tasks();
  jobs::Report report;
  report.set_id(assignment().id());
  checks_->AddTo(report);
  const bool succeeded = alloc_.HasSucceeded();
  for (int i = 0; i < tasks.size(); ++i) {
    jobs::TaskState& state = *report.add_tasks() = tasks[i].state();
    if (tasks_[i].is_restarting()) state.set_phase(jobs::TASK_PHASE_PENDING);
  }
  if (!IsOver()) {
    // Releasing the networks does not make the allocation pending again.
    const bool runs = std::any_of(tasks.begin(), tasks.end(),
                                  AreAllDead(record_) ? HasStarted : Runs);
    if (runs) report.set_status(jobs::CLIENT_STATUS_RUNNING);
  } else if (alloc_.HasFailedTask()) {
    report.set_status(jobs::CLIENT_STATUS_FAILED);
  } else if (record_.lost() && !succeeded) {
    report.set_status(jobs::CLIENT_STATUS_LOST);
  } else {
    report.set_status(jobs::CLIENT_STATUS_COMPLETE);
    report.set_succeeded(succeeded);
  }
  return report;
}

}  // namespace jaco::agent
