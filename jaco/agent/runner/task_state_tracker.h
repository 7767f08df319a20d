// Tracks the state of one task: records its events, and decides what happens
// when its process exits. This code does not access processes or clocks.

#ifndef JACO_AGENT_RUNNER_TASK_STATE_TRACKER_H_
#define JACO_AGENT_RUNNER_TASK_STATE_TRACKER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/runner/record.pb.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// Returns `text` as valid UTF-8, truncated to the size limit for events.
std::string EventText(absl::string_view text);
// Formats a duration, such as "15.8s" or "30m0s".
std::string DurationText(Duration duration);

class TaskStateTracker {
 public:
  // `record` must outlive this object.
  TaskStateTracker(TaskRecord* record, int64_t now_unix_ms)
      : record_(*record), now_ms_(now_unix_ms) {}

  jobs::TaskEvent& Note(absl::string_view type, absl::string_view message);
  void OnRunning();
  // Marks the task as dead, so that it is not started again.
  void Die();
  void Fail(absl::string_view type, absl::string_view message);
  // Makes a completed task pending again.
  void Repeat();

  struct Circumstances {
    bool is_batch = false;  // True if exit status 0 completes the task.
    bool stopping = false;  // True if the task must not start again.
    // True if the task was stopped because a check failed.
    bool unhealthy = false;
    // Added to the event if the task exits with an error.
    absl::string_view port_conflict = {};
  };
  // Records that the process has exited. Returns the delay until the next
  // attempt, or nullopt if the task is dead.
  std::optional<Duration> OnEnd(const ProcessEnd& end,
                                const jobs::RestartPolicy& policy,
                                Circumstances circumstances, Prng& prng);
  // Does the same for an attempt that failed before it had a process. `type` is
  // the event's type. An error with kInvalidArgument is not retried.
  std::optional<Duration> OnSetupFailure(absl::string_view type,
                                         const absl::Status& error,
                                         const jobs::RestartPolicy& policy,
                                         Prng& prng);

 private:
  void NoteEnd(const ProcessEnd& end, absl::string_view port_conflict);
  std::optional<Duration> ByPolicy(const jobs::RestartPolicy& policy,
                                   Prng& prng);
  Duration RestartIn(Duration delay);

  TaskRecord& record_;
  const int64_t now_ms_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_TASK_STATE_TRACKER_H_
