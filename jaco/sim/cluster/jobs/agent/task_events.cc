#include "jaco/sim/cluster/jobs/agent/task_events.h"

#include <cstdlib>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

// The agent may act a few nanoseconds later, in the next millisecond.
bool IsSameEventTime(int64_t a_ms, int64_t b_ms) {
  return std::abs(a_ms - b_ms) <= 1;
}

// Returns false for events that come with no input or output of the agent.
bool IsPredictedEvent(const jobs::TaskEvent& event) {
  return event.fails_task() ||
         (event.type() != "Template" && event.type() != "Restart Signaled" &&
          event.type() != "Alloc Unhealthy");
}

}  // namespace

void TaskEvents::Add(absl::string_view type, int64_t unix_ms, bool fails_task) {
  events_.push_back({type, unix_ms, fails_task});
  if (type == "Started") start_ms_ = unix_ms;
  if (type == "Restarting") restart_ms_ = unix_ms;
}

void TaskEvents::AddEnd(const agent::ProcessEnd& end, bool was_running,
                        int64_t unix_ms) {
  using End = agent::ProcessEnd::Kind;
  if (end.kind == End::kUnknown) return;
  if (end.kind == End::kVanished) return Add("Failed Restoring Task", unix_ms);
  if (end.kind == End::kNoStart || end.kind == End::kNoImage)
    return Add("Driver Failure", unix_ms);
  if (!was_running) Add("Started", unix_ms);
  events_.push_back({"Terminated", unix_ms, /*fails_task=*/false, end.exit_code,
                     end.signal, end.oom_killed});
  if (end.kind == End::kLeaseOver) Add("Killed", unix_ms);
}

void TaskEvents::Finish(int64_t unix_ms) {
  if (finish_ms_ == 0) finish_ms_ = unix_ms;
}

std::string TaskEvents::Difference(const jobs::TaskState& state) const {
  auto expected = events_.rbegin();
  for (int i = state.events_size() - 1; i >= 0; --i) {
    const jobs::TaskEvent& event = state.events(i);
    if (!IsPredictedEvent(event)) continue;
    if (expected == events_.rend())
      return "has the extra event " + event.type();
    if (event.type() != expected->type ||
        !IsSameEventTime(event.unix_ms(), expected->unix_ms) ||
        event.fails_task() != expected->fails_task ||
        event.exit_code() != expected->exit_code ||
        event.signal() != expected->signal ||
        event.oom_killed() != expected->oom_killed) {
      return absl::StrCat("has the event {", event.ShortDebugString(),
                          "} instead of ", expected->type, " at ",
                          expected->unix_ms, " with exit code ",
                          expected->exit_code);
    }
    ++expected;
  }
  if (state.events_size() > kTaskEventsShown) return "has too many events";
  if (state.events_size() < kTaskEventsShown && expected != events_.rend())
    return absl::StrCat("lacks the event ", expected->type);
  if (!IsSameEventTime(state.start_unix_ms(), start_ms_))
    return "has the wrong start time";
  if (!IsSameEventTime(state.last_restart_unix_ms(), restart_ms_))
    return "has the wrong time of its last restart";
  return IsSameEventTime(state.finish_unix_ms(), finish_ms_)
             ? ""
             : "has the wrong finish time";
}

}  // namespace jaco::sim
