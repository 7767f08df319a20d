#include "jaco/agent/runner/alloc_state.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/agent/runner/lifecycle.h"
#include "jaco/base/check.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {

int64_t AllocState::WallMs() const {
  return absl::ToUnixMillis(context_.outside.clock->WallNow());
}

// The wall clock may have been changed since the time was stored.
Instant AllocState::PastInstant(int64_t unix_ms) const {
  return Now() - Milliseconds(std::clamp<int64_t>(
                     WallMs() - unix_ms, 0, jobs::kDurationMax.milliseconds()));
}

void AllocState::Restore(AllocationRecord record) {
  JACO_CHECK(record_.tasks().empty());
  record_ = std::move(record);
  restored_ = true;
  stopping_since_ = Now();
}

ProcessId AllocState::IdOf(int task) const {
  return {assignment().id(), group().tasks(task).name(),
          record_.tasks(task).attempt()};
}

TaskStateTracker AllocState::TrackerFor(int task) {
  MarkDirty();
  NotifyChanged();
  return TaskStateTracker(record_.mutable_tasks(task), WallMs());
}

void AllocState::Save() {
  if (saving_ || done_save_ == wanted_save_) return;
  saving_ = true;
  context_.files.Save(
      record_, Guard([this, save = wanted_save_](const absl::Status& status) {
        OnSaved(save, status);
      }));
}

void AllocState::SaveAgain() {
  if (!unsaved_ || saving_) return;
  MarkDirty();
  Save();
}

void AllocState::OnSaved(uint64_t save, const absl::Status& status) {
  JACO_CHECK(saving_ && done_save_ < save);
  saving_ = false;
  const uint64_t before = std::exchange(done_save_, save);
  const bool was_unsaved = std::exchange(unsaved_, !status.ok());
  if (!status.ok()) {
    if (!was_unsaved) {
      context_.outside.logger->Write(
          LogLevel::kError, "agent",
          absl::StrCat(status.message(),
                       "; this node accepts no new tasks until it can write to "
                       "its disk"));
    }
    listener_.OnSaveFailed(before + 1, save, status);
  }
  Step();
}

// The lease starts when the poll was sent, which is no later than when the
// servers received it.
void AllocState::Confirm(Instant asked) {
  confirmed_ = true;
  lease_ = asked + stop_after();
}

Duration AllocState::stop_after() const {
  return Nanoseconds(group().stop_on_client_after_ns());
}

// Returns true if there is no lease or enough of it remains to start a task. A
// nearly expired lease would stop the task before the next response.
bool AllocState::HasLease() const {
  return stop_after() == Duration() || lease_ - Now() > stop_after() / 2;
}

bool AllocState::MustStop() const {
  if (assignment().stop() || abandoned_ || record_.lost()) return true;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (record_.tasks(i).state().failed()) return true;
    if (IsDead(i) && group().tasks(i).leader()) return true;
  }
  return IsWorkDone();
}

void AllocState::BeginStopping() {
  JACO_CHECK(!record_.stopping());
  record_.set_stopping(true);
  stopping_since_ = Now();
  MarkDirty();
}

// The replacement of a lost allocation may already use its ports and volumes.
// An allocation in which nothing was tried has nothing to clean up.
bool AllocState::IsStopping(int task) const {
  if (!record_.stopping()) return false;
  return !IsPoststop(group().tasks(task)) || abandoned_ || record_.lost() ||
         record_.tasks(task).state().failed() ||
         absl::c_none_of(record_.tasks(), [](const TaskRecord& one) {
           return one.attempt() > 0 || one.state().failed();
         });
}

Duration AllocState::ShutdownDelayOf(int task) const {
  return Nanoseconds(group().shutdown_delay_ns() +
                     group().tasks(task).shutdown_delay_ns());
}

bool AllocState::IsDead(int task) const {
  return record_.tasks(task).state().phase() == jobs::TASK_PHASE_DEAD;
}

bool AllocState::IsWorkDone() const {
  for (int i = 0; i < record_.tasks_size(); ++i) {
    const jobs::Task& task = group().tasks(i);
    if (!IsDead(i) && !IsSidecar(task) && !IsPoststop(task)) return false;
  }
  return true;
}

bool AllocState::MayComplete() const {
  return jobs::IsBatch(assignment().job().type()) || group().may_complete();
}

bool AllocState::HasSucceeded() const {
  bool all = MayComplete();
  for (int i = 0; i < record_.tasks_size(); ++i) {
    const jobs::Task& task = group().tasks(i);
    const bool succeeded = record_.tasks(i).succeeded();
    if (task.leader()) return succeeded && MayComplete();
    if (!IsSidecar(task) && !IsPoststop(task)) all &= succeeded;
  }
  return all;
}

bool AllocState::HasFailedTask() const {
  return absl::c_any_of(record_.tasks(), [](const TaskRecord& task) {
    return task.state().failed();
  });
}

}  // namespace jaco::agent
