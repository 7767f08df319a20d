// The events and times that the state of a task must show.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_TASK_EVENTS_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_TASK_EVENTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::sim {

inline constexpr int kTaskEventsShown = 10;

class TaskEvents {
 public:
  // `type` is Nomad's name of the event, and must be a string literal.
  void Add(absl::string_view type, int64_t unix_ms, bool fails_task = false);
  // Adds the events that describe how a process ended.
  void AddEnd(const agent::ProcessEnd& end, bool was_running, int64_t unix_ms);
  // Records that the task is dead. Only the first call has an effect.
  void Finish(int64_t unix_ms);

  // Describes what is wrong with `state`, or returns an empty string.
  std::string Difference(const jobs::TaskState& state) const;

 private:
  struct Event {
    absl::string_view type;
    int64_t unix_ms = 0;
    bool fails_task = false;
    int exit_code = 0;
    int signal = 0;
    bool oom_killed = false;
  };

  std::vector<Event> events_;
  int64_t start_ms_ = 0;
  int64_t restart_ms_ = 0;
  int64_t finish_ms_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_TASK_EVENTS_H_
