// The bookkeeping of one task: its events, and what follows from the end of a
// process. Nothing here touches a process or a clock.

#ifndef JACO_AGENT_TASK_FATE_H_
#define JACO_AGENT_TASK_FATE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/agent/record.pb.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/env/processes.h"

namespace jaco::agent {

// `text` as valid UTF-8 of an event's length.
std::string EventText(absl::string_view text);
// A duration as people read it: "15.8s", "30m0s".
std::string DurationText(Duration duration);

class TaskFate {
 public:
  // `record` outlives this.
  TaskFate(TaskRecord* record, int64_t now_unix_ms)
      : record_(*record), now_ms_(now_unix_ms) {}

  jobs::TaskEvent& Note(absl::string_view type, absl::string_view message);
  void OnRunning();
  // The task is not started again.
  void Die();
  void Fail(absl::string_view type, absl::string_view message);

  struct Circumstances {
    bool is_batch = false;
    bool stopping = false;   // its allocation
    bool unhealthy = false;  // it was stopped because of a check
  };
  // Gives the time until the next attempt; nullopt: the task is dead.
  std::optional<Duration> OnEnd(const env::ProcessEnd& end,
                                const jobs::RestartPolicy& policy,
                                Circumstances circumstances, Prng& prng);

 private:
  void NoteEnd(const env::ProcessEnd& end);
  std::optional<Duration> ByPolicy(const jobs::RestartPolicy& policy,
                                   Prng& prng);
  Duration RestartIn(Duration delay);

  TaskRecord& record_;
  const int64_t now_ms_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_TASK_FATE_H_
