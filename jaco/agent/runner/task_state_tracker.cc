#include "jaco/agent/runner/task_state_tracker.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/base/rare.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {

using Kind = ProcessEnd::Kind;

std::string EventText(absl::string_view text) {
  constexpr size_t kCharacterBytesMax = 4;
  std::string result;
  while (!text.empty() &&
         result.size() + kCharacterBytesMax <= jobs::kEventBytesMax) {
    const absl::string_view before = text;
    if (TakeUtf8(&text).has_value()) {
      result.append(before.data(), before.size() - text.size());
    } else {
      result.push_back('?');
      text.remove_prefix(1);
    }
  }
  return result;
}

std::string DurationText(Duration duration) {
  const int64_t tenths = duration.milliseconds() / 100;
  const int64_t seconds = tenths / 10;
  std::string text;
  if (seconds >= 3600) absl::StrAppend(&text, seconds / 3600, "h");
  if (seconds >= 60) absl::StrAppend(&text, seconds / 60 % 60, "m");
  absl::StrAppend(&text, seconds % 60);
  if (tenths % 10 != 0) absl::StrAppend(&text, ".", tenths % 10);
  return text + "s";
}

jobs::TaskEvent& TaskStateTracker::Note(absl::string_view type,
                                        absl::string_view message) {
  auto& events = *record_.mutable_state()->mutable_events();
  if (events.size() == jobs::kEventsKept) events.DeleteSubrange(0, 1);
  jobs::TaskEvent& event = *events.Add();
  event.set_type(std::string(type));
  event.set_message(EventText(message));
  event.set_unix_ms(now_ms_);
  return event;
}

void TaskStateTracker::OnRunning() {
  record_.mutable_state()->set_phase(jobs::TASK_PHASE_RUNNING);
  record_.mutable_state()->set_start_unix_ms(now_ms_);
  if (record_.interval_start_unix_ms() == 0) {
    record_.set_interval_start_unix_ms(now_ms_);
  }
  Note("Started", "Task started by client");
}

void TaskStateTracker::Die() {
  record_.set_begun(false);
  record_.mutable_state()->set_phase(jobs::TASK_PHASE_DEAD);
  record_.mutable_state()->set_finish_unix_ms(now_ms_);
}

void TaskStateTracker::Fail(absl::string_view type, absl::string_view message) {
  Note(type, message).set_fails_task(true);
  record_.mutable_state()->set_failed(true);
  Die();
}

void TaskStateTracker::Repeat() {
  record_.clear_succeeded();
  record_.mutable_state()->clear_finish_unix_ms();
  RestartIn(Duration());
}

std::optional<Duration> TaskStateTracker::OnEnd(
    const ProcessEnd& end, const jobs::RestartPolicy& policy,
    Circumstances circumstances, Prng& prng) {
  record_.set_begun(false);
  if (end.kind == Kind::kUnknown) {
    record_.mutable_state()->set_phase(jobs::TASK_PHASE_PENDING);
    JACO_RARE("agent: a saved attempt never started");
    return Duration();
  }
  // Do not retry, because the program would still be missing.
  if (end.kind == Kind::kNoStart) {
    Note("Driver Failure", end.message);
    Fail("Not Restarting", "Error was unrecoverable");
    return std::nullopt;
  }
  NoteEnd(end, circumstances.port_conflict);
  record_.set_succeeded(circumstances.is_batch && end.kind == Kind::kExited &&
                        end.exit_code == 0);
  if (record_.succeeded() || circumstances.stopping ||
      end.kind == Kind::kLeaseOver) {
    if (end.kind == Kind::kStopped) Note("Killed", "Task successfully killed");
    Die();
    return std::nullopt;
  }
  // Restarts requested by an operator or a template do not count against the
  // policy.
  if (end.kind == Kind::kStopped && !circumstances.unhealthy)
    return RestartIn(Duration());
  return ByPolicy(policy, prng);
}

std::optional<Duration> TaskStateTracker::OnSetupFailure(
    absl::string_view type, const absl::Status& error,
    const jobs::RestartPolicy& policy, Prng& prng) {
  Note(type, error.message());
  if (!absl::IsInvalidArgument(error)) return ByPolicy(policy, prng);
  Fail("Not Restarting", "Error was unrecoverable");
  return std::nullopt;
}

void TaskStateTracker::NoteEnd(const ProcessEnd& end,
                               absl::string_view port_conflict) {
  if (end.kind == Kind::kNoImage) {
    Note("Driver Failure", end.message);
    return;
  }
  if (end.kind == Kind::kVanished) {
    Note("Failed Restoring Task",
         "The task has ended with its supervisor or its host");
    return;
  }
  // The task may have exited before the agent learned that it was running.
  if (record_.state().phase() != jobs::TASK_PHASE_RUNNING) OnRunning();
  std::string message = absl::StrCat("Exit Code: ", end.exit_code);
  if (end.signal != 0) absl::StrAppend(&message, ", Signal: ", end.signal);
  if (end.kind == Kind::kExited && !end.message.empty())
    absl::StrAppend(&message, "; ", end.message);
  if (end.oom_killed) message += ", Exit Message: \"OOM Killed\"";
  if (end.kind == Kind::kExited && end.exit_code != 0 &&
      !port_conflict.empty()) {
    absl::StrAppend(&message, "; ", port_conflict);
  }
  jobs::TaskEvent& event = Note("Terminated", message);
  event.set_oom_killed(end.oom_killed);
  event.set_exit_code(end.exit_code);
  event.set_signal(end.signal);
  if (end.kind == Kind::kLeaseOver) {
    Note("Killed", "No server has answered within stop_on_client_after");
  }
}

std::optional<Duration> TaskStateTracker::ByPolicy(
    const jobs::RestartPolicy& policy, Prng& prng) {
  if (policy.attempts() == 0) {
    Fail("Not Restarting", "Policy allows no restarts");
    return std::nullopt;
  }
  const Duration interval = Nanoseconds(policy.interval_ns());
  int64_t passed_ms = now_ms_ - record_.interval_start_unix_ms();
  if (passed_ms < 0 || passed_ms >= interval.milliseconds()) {
    record_.set_interval_start_unix_ms(now_ms_);
    JACO_RARE("agent: a restart interval starts over");
    record_.set_interval_restarts(0);
    passed_ms = 0;
  }
  record_.set_interval_restarts(record_.interval_restarts() + 1);
  if (record_.interval_restarts() <= policy.attempts()) {
    const Duration delay = Nanoseconds(policy.delay_ns());
    return RestartIn(delay + prng.Between(Duration(), delay / 4));
  }
  if (policy.waits()) return RestartIn(interval - Milliseconds(passed_ms));
  Fail("Not Restarting",
       absl::StrCat("Exceeded allowed attempts ", policy.attempts(),
                    " in interval ", DurationText(interval),
                    " and mode is \"fail\""));
  return std::nullopt;
}

Duration TaskStateTracker::RestartIn(Duration delay) {
  jobs::TaskState& state = *record_.mutable_state();
  state.set_phase(jobs::TASK_PHASE_PENDING);
  state.set_restarts(state.restarts() + 1);
  state.set_last_restart_unix_ms(now_ms_);
  record_.set_start_at_unix_ms(now_ms_ + delay.milliseconds());
  Note("Restarting", absl::StrCat("Task restarting in ", DurationText(delay)));
  return delay;
}

}  // namespace jaco::agent
