// The state that the runners of one allocation share.

#ifndef JACO_AGENT_RUNNER_ALLOC_STATE_H_
#define JACO_AGENT_RUNNER_ALLOC_STATE_H_

#include <cstdint>
#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/runner/record.pb.h"
#include "jaco/agent/runner/runner_context.h"
#include "jaco/agent/runner/task_state_tracker.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// Holds the allocation's record and saves it, and knows whether the servers
// want the allocation to run. Must be used on the event loop thread.
class AllocState {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;

    // Does all work that is due. Every callback from the event loop ends here.
    virtual void Step() = 0;
    // Reports that the changes numbered `first` to `last` were not saved.
    virtual void OnSaveFailed(uint64_t first, uint64_t last,
                              const absl::Status& error) = 0;
  };

  AllocState(const RunnerContext& context, Listener& listener,
             absl::AnyInvocable<void()> changed)
      : context_(context), listener_(listener), changed_(std::move(changed)) {}

  const RunnerContext& context() const { return context_; }
  Processes& processes() const { return *context_.outside.processes; }
  Instant Now() const { return context_.outside.clock->Now(); }
  int64_t WallMs() const;
  // Converts a stored wall clock time to an instant that is not in the future.
  Instant PastInstant(int64_t unix_ms) const;
  void Step() { listener_.Step(); }
  // Returns a callback that does nothing once this object has been destroyed.
  template <typename Callback>
  auto Guard(Callback callback) const {
    return [alive = std::weak_ptr(alive_),
            callback = std::move(callback)](const auto& result) {
      if (!alive.expired()) callback(result);
    };
  }

  // ---- The record.

  void Restore(AllocationRecord record);
  AllocationRecord& record() { return record_; }
  const jobs::Assignment& assignment() const { return record_.assignment(); }
  const jobs::Group& group() const { return assignment().job().groups(0); }
  ProcessId IdOf(int task) const;
  // Notes that the record must be saved. Returns the number of the change.
  uint64_t MarkDirty() { return ++wanted_save_; }
  // Notes that the servers need a new report.
  void NotifyChanged() { changed_(); }
  // Does both, and returns a tracker with which to change the task.
  TaskStateTracker TrackerFor(int task);
  // Starts to write a dirty record, unless a write is in progress.
  void Save();
  void SaveAgain();
  // Returns true until the write of a change has succeeded or failed.
  bool AwaitsSave(uint64_t change) const { return done_save_ < change; }
  bool AwaitsFirstSave() const { return !restored_ && done_save_ == 0; }
  bool is_saving() const { return saving_; }
  bool is_unsaved() const { return unsaved_; }

  // ---- Whether tasks may run.

  void Confirm(Instant asked);
  void Abandon() { abandoned_ = true; }
  bool is_confirmed() const { return confirmed_; }
  bool is_abandoned() const { return abandoned_; }
  Duration stop_after() const;
  Instant lease() const { return lease_; }
  bool HasLease() const;
  bool MustStop() const;
  void BeginStopping();
  Instant stopping_since() const { return stopping_since_; }
  // Returns true if the task must stop, or must not start any more.
  bool IsStopping(int task) const;
  Duration ShutdownDelayOf(int task) const;
  // Returns true if only sidecars and poststop tasks are not dead.
  bool IsWorkDone() const;
  // Returns true if a main task is done once it exits with status 0.
  bool MayComplete() const;
  // Returns true if the tasks may complete and have done their work.
  bool HasSucceeded() const;
  bool HasFailedTask() const;

 private:
  bool IsDead(int task) const;
  void OnSaved(uint64_t save, const absl::Status& status);

  const RunnerContext& context_;
  Listener& listener_;
  absl::AnyInvocable<void()> changed_;
  AllocationRecord record_;
  // The numbers of the last change, and of the last whose write has finished.
  uint64_t wanted_save_ = 0;
  uint64_t done_save_ = 0;
  bool restored_ = false;
  bool saving_ = false;
  bool unsaved_ = false;
  bool confirmed_ = false;
  bool abandoned_ = false;
  Instant lease_;
  Instant stopping_since_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_ALLOC_STATE_H_
