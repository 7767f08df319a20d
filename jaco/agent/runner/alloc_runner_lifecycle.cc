// Orders the tasks of an allocation, and connects them to its setup.

#include <algorithm>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/runner/alloc_runner.h"
#include "jaco/agent/runner/lifecycle.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::agent {
namespace {

// The delay before a running task's template source is read again.
constexpr Duration kSourceRetryPause = Seconds(30);

}  // namespace

bool AllocRunner::MustStop() const {
  if (assignment().stop() || abandoned_ || record_.lost()) return true;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (record_.tasks(i).state().failed()) return true;
    if (IsDead(i) && group().tasks(i).leader()) return true;
  }
  return IsWorkDone();
}

// The replacement of a lost allocation may already use its ports and volumes.
// An allocation in which nothing was tried has nothing to clean up.
bool AllocRunner::IsStopping(int task) const {
  if (!record_.stopping()) return false;
  return !IsPoststop(group().tasks(task)) || abandoned_ || record_.lost() ||
         record_.tasks(task).state().failed() ||
         absl::c_none_of(record_.tasks(), [](const TaskRecord& one) {
           return one.attempt() > 0 || one.state().failed();
         });
}

bool AllocRunner::IsTurnOf(int task) const {
  const jobs::Task& own = group().tasks(task);
  if (IsPrestart(own)) return true;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (record_.tasks(i).succeeded()) continue;
    const jobs::Task& other = group().tasks(i);
    if (IsPoststop(own)) {
      if (!IsPoststop(other) && !IsDead(i)) return false;
    } else if (IsPrestart(other) || (IsMain(other) && !IsMain(own))) {
      if (IsEphemeral(other) || !tasks_[i].has_run) return false;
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
  for (const jobs::VolumeBinding& volume : assignment().volumes()) {
    if (volume.mount_source().empty() || volume.read_only()) continue;
    const AllocRunner* writer = context_.agent.FindStoppingWriter(volume.id());
    if (writer == nullptr) continue;
    if (awaited_writer_ != writer->assignment().id()) {
      awaited_writer_ = writer->assignment().id();
      OnSetupEvent(AllocSetup::kGroup, "Task Setup",
                   absl::StrCat("Waiting for allocation ", awaited_writer_,
                                " to stop writing to volume ", volume.name()));
    }
    return true;
  }
  return false;
}

bool AllocRunner::IsWorkDone() const {
  for (int i = 0; i < record_.tasks_size(); ++i) {
    const jobs::Task& task = group().tasks(i);
    if (!IsDead(i) && !IsSidecar(task) && !IsPoststop(task)) return false;
  }
  return true;
}

Instant AllocRunner::SteadySince() const {
  if (jobs::IsBatch(assignment().job().type())) return Instant::Never();
  std::optional<Instant> since;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (IsPoststop(group().tasks(i)) || record_.tasks(i).succeeded()) continue;
    if (!IsRunning(i)) return Instant::Never();
    since = std::max(since, std::optional(tasks_[i].running_since));
  }
  return since.value_or(Instant::Never());
}

bool AllocRunner::MayComplete() const {
  return jobs::IsBatch(assignment().job().type()) || group().may_complete();
}

bool AllocRunner::HasSucceeded() const {
  bool all = MayComplete();
  for (int i = 0; i < record_.tasks_size(); ++i) {
    const jobs::Task& task = group().tasks(i);
    const bool succeeded = record_.tasks(i).succeeded();
    if (task.leader()) return succeeded && MayComplete();
    if (!IsSidecar(task) && !IsPoststop(task)) all &= succeeded;
  }
  return all;
}

// A poststop task that was retried forever would block the replacement.
jobs::RestartPolicy AllocRunner::RestartPolicyOf(int task) const {
  jobs::RestartPolicy policy = group().tasks(task).restart();
  if (IsPoststop(group().tasks(task))) policy.set_waits(false);
  return policy;
}

bool AllocRunner::StopAllForRestart(absl::string_view why) {
  bool has_processes = false;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    has_processes |= record_.tasks(i).begun();
    if (!IsRunning(i) || record_.tasks(i).restart_asked()) continue;
    record_.mutable_tasks(i)->set_restart_asked(true);
    StopForRestart(i, why);
  }
  return !has_processes;
}

void AllocRunner::FollowRestartOfAll() {
  if (!record_.restarts_all()) return;
  if (record_.stopping() || MustStop()) return record_.clear_restarts_all();
  if (!StopAllForRestart("User requested all tasks to restart")) return;
  record_.clear_restarts_all();
  ++wanted_save_;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    tasks_[i].has_run = false;
    if (!IsDead(i) || IsMain(group().tasks(i))) continue;
    TrackerFor(i).Repeat();
    setup_->Reset(i);
    MakeRenderer(i);
    context_.agent.OnInputsWanted();
  }
}

// Variables and port mappings contain the node's addresses. When those change,
// all tasks stop, and start again in new networks.
void AllocRunner::FollowAddresses() {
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
  for (Live& live : tasks_) live.has_run = false;
  record_.set_addresses(addresses);
  readdressing_ = false;
}

void AllocRunner::ReleaseDeadTasks() {
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (!IsDead(i)) continue;
    tasks_[i].renderer.reset();
    tasks_[i].spec.reset();
    record_.mutable_tasks(i)->clear_secrets();
    setup_->Release(i);
  }
  if (AreAllDead(record_)) setup_->ReleaseAll();
}

void AllocRunner::OnSetupEvent(int task, absl::string_view type,
                               absl::string_view message) {
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (task == i || task == AllocSetup::kGroup)
      TrackerFor(i).Note(type, message);
  }
}

void AllocRunner::OnSetupFailed(int task, absl::string_view type,
                                const absl::Status& error) {
  if (task == AllocSetup::kGroup) {
    JACO_RARE("agent: the setup of an allocation fails");
    for (int i = 0; i < record_.tasks_size(); ++i) {
      if (IsDead(i) || tasks_[i].followed) continue;
      TrackerFor(i).Fail(type, error.message());
    }
  } else if (tasks_[task].followed) {
    RecordTemplateError(task, absl::InternalError(error.message()));
    tasks_[task].outdated = false;
    tasks_[task].render_at = Now() + kSourceRetryPause;
  } else if (!IsDead(task)) {
    JACO_RARE("agent: the setup of a task fails");
    const std::optional<Duration> delay = TrackerFor(task).OnSetupFailure(
        type, error, RestartPolicyOf(task), context_.prng);
    tasks_[task].due = Now() + delay.value_or(Duration());
  }
}

void AllocRunner::OnSetupStep() {
  if (AreAllDead(record_)) changed_();
  Step();
}

}  // namespace jaco::agent
