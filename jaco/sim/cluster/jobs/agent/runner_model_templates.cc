// Predicts what an agent does when the output of a template changes.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/env/processes.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/sim/cluster/jobs/agent/runner_model.h"
#include "jaco/sim/cluster/jobs/agent/template_model.h"

namespace jaco::sim {
namespace {

// The longest time for which a generated job can postpone a restart.
constexpr Duration kTemplateWavesMax = Seconds(25);
constexpr Duration kTemplateWriteRetry = Seconds(5);

}  // namespace

void RunnerModel::OnInputs() {
  if (!exact_) return;
  bool fails = false;
  for (Task& task : tasks_) {
    const jobs::Task& spec = SpecOf(task);
    if (task.phase == Phase::kDead ||
        (spec.templates().empty() && !WaitsForPeers(spec)))
      continue;
    task.output =
        PredictTemplates(spec, {view_.node, assignment_, spec}, view_.inputs);
    fails |= task.output.status == TemplateOutput::kError;
    UpdateTemplateDeadlines(task);
  }
  if (fails) Settle();
}

// Returns true if nothing but its templates keeps the task from starting.
bool RunnerModel::RendersAtOnce(const Task& task) const {
  return task.phase == Phase::kWaiting && confirmed_at_.has_value() &&
         task.latest_start <= view_.now && !task.attempt.may_be_rendered &&
         group().stop_on_client_after_ns() == 0;
}

void RunnerModel::CheckMissingKey(const Task& task,
                                  const jobs::TaskState& state) const {
  const std::string& key = task.output.missing_key;
  if (key.empty() || task.restarts > 0 || !RendersAtOnce(task) ||
      state.events_size() >= kTaskEventsShown)
    return;
  for (const jobs::TaskEvent& event : state.events()) {
    if (absl::StrContains(event.message(), key)) return;
  }
  Fail("task_config", &task, "does not say that it waits for the key " + key);
}

// A template error fails a task when its start is due. Unless that is now, the
// model cannot see when it happens.
void RunnerModel::FailForTemplate(Task& task) {
  if (task.phase != Phase::kWaiting || stopping_since_.has_value() ||
      task.output.status != TemplateOutput::kError)
    return;
  if (!RendersAtOnce(task)) return LoseTrack();
  task.phase = Phase::kDead;
  task.failed = true;
  task.events.Add("Template", view_.wall_ms, /*fails_task=*/true);
}

// A random delay may be almost zero once, but in practice never twice.
void RunnerModel::CheckSplay(const Task& task, Duration splay,
                             Duration waited) {
  if (splay >= Milliseconds(50) && waited >= Duration() &&
      waited < Microseconds(1) && ++skipped_splays_ == 2)
    Fail("task_delay", &task, "follows its templates without their splay");
}

std::pair<Duration, int64_t> RunnerModel::Waves() const {
  Duration notice;
  int64_t splay_ns = 0;
  for (const Task& task : tasks_) {
    notice = std::max(notice, ShutdownDelay(task));
    for (const jobs::Template& one : SpecOf(task).templates()) {
      if (one.change_mode() == jobs::CHANGE_MODE_RESTART)
        splay_ns = std::max(splay_ns, one.splay_ns());
    }
  }
  const int64_t waves = jobs::IsOnEveryHost(assignment_.job().type())
                            ? 4
                            : std::clamp<int64_t>(group().count(), 1, 4);
  return {notice + Seconds(1) +
              Nanoseconds(splay_ns + group().update().min_healthy_time_ns()),
          notice == Duration() || group().services().empty() ? 1 : waves};
}

void RunnerModel::UpdateTemplateDeadlines(Task& task) {
  Attempt& attempt = task.attempt;
  attempt.may_be_rendered |= task.output.status == TemplateOutput::kComplete;
  const bool follows = exact_ && task.phase == Phase::kRunning &&
                       task.output.status == TemplateOutput::kComplete &&
                       !attempt.restart_at.has_value();
  bool restarts = false;
  bool rewrites = false;
  Duration splay;
  for (int i = 0; follows && i < SpecOf(task).templates_size(); ++i) {
    const jobs::Template& one = SpecOf(task).templates(i);
    splay = std::max(splay, Nanoseconds(one.splay_ns()));
    if (attempt.files[i] != task.output.files[i])
      (one.change_mode() == jobs::CHANGE_MODE_RESTART ? restarts : rewrites) =
          true;
  }
  if (!restarts) {
    attempt.restart_deadline.reset();
  } else if (!attempt.restart_deadline.has_value()) {
    if (!attempt.outdated_since.has_value()) attempt.outdated_since = view_.now;
    // A restart that was scheduled before an update follows the old settings.
    const auto [length, waves] = Waves();
    attempt.restart_deadline =
        view_.now + (assigned_at_ >= *attempt.outdated_since
                         ? kTemplateWavesMax
                         : length * (waves == 1 ? 1 : waves + 1));
  }
  if (!rewrites || attempt.outdated_since.has_value()) {
    attempt.write_deadline.reset();
  } else if (!attempt.write_deadline.has_value()) {
    attempt.write_wanted_at = std::max(attempt.write_wanted_at, view_.now);
    attempt.write_deadline =
        attempt.write_wanted_at + splay + Milliseconds(300);
  }
}

void RunnerModel::OnDraining(const std::string& name, bool drains) {
  Attempt& attempt = Find(name).attempt;
  if (!attempt.outdated_since.has_value() ||
      drains == attempt.draining_since.has_value())
    return;
  UpdateHealth();
  attempt.draining_since = drains ? std::optional(view_.now) : std::nullopt;
  UpdateHealth();
}

void RunnerModel::CheckTemplateRestart(const Task& task) {
  if (task.output.status != TemplateOutput::kComplete)
    return Fail("task_config", &task,
                "was stopped for a template that cannot be rendered");
  const Instant outdated = *task.attempt.outdated_since;
  if (assigned_at_ >= outdated) return;
  const auto [length, waves] = Waves();
  const Instant begun = task.attempt.draining_since.value_or(view_.now);
  Duration least;
  Duration splay = length;
  for (const jobs::Template& one : SpecOf(task).templates()) {
    if (one.change_mode() == jobs::CHANGE_MODE_RESTART)
      splay = std::min(splay, Nanoseconds(one.splay_ns()));
  }
  CheckSplay(task, splay, begun - outdated);
  if (waves > 1 && !jobs::IsOnEveryHost(assignment_.job().type())) {
    const int64_t round_ms = length.milliseconds() * waves;
    const int64_t turn_ms =
        length.milliseconds() * (assignment_.slot() % waves);
    // Start a little earlier, because the wall clock is rounded.
    const int64_t outdated_ms =
        view_.wall_ms - (view_.now - outdated).milliseconds() - 2;
    least = Milliseconds(
        (turn_ms + round_ms - outdated_ms % round_ms) % round_ms - 4);
  }
  if (begun < outdated + least || view_.now < begun + ShutdownDelay(task))
    Fail("task_delay", &task,
         "was restarted for a template before its wave and shutdown_delay");
}

void RunnerModel::OnWrite(const std::string& name,
                          const std::vector<agent::TaskFile>& files) {
  if (!exact_) return;
  Task& task = Find(name);
  Attempt& attempt = task.attempt;
  if (task.phase != Phase::kRunning ||
      task.output.status != TemplateOutput::kComplete)
    return Fail("task_config", &task, "should have kept its files");
  attempt.files_before_write = attempt.files;
  Duration splay;
  std::string expected;
  for (int i = 0; i < SpecOf(task).templates_size(); ++i) {
    const jobs::Template& one = SpecOf(task).templates(i);
    if (one.change_mode() == jobs::CHANGE_MODE_RESTART ||
        attempt.files[i] == task.output.files[i])
      continue;
    attempt.files[i] = task.output.files[i];
    absl::StrAppend(&expected, one.destination(), ":", one.mode(), ":",
                    attempt.files[i]);
    if (one.change_mode() != jobs::CHANGE_MODE_SIGNAL) continue;
    attempt.signals_after_write.insert(one.change_signal());
    splay = std::max(splay, Nanoseconds(one.splay_ns()));
  }
  CheckSplay(task, splay, view_.now - attempt.write_wanted_at);
  std::string actual;
  for (const agent::TaskFile& file : files)
    absl::StrAppend(&actual, file.path, ":", file.mode, ":", file.bytes);
  if (actual != expected)
    Fail("task_config", &task,
         absl::StrCat("is given \"", absl::CEscape(actual), "\" instead of \"",
                      absl::CEscape(expected), "\""));
  Settle();
}

void RunnerModel::OnWritten(const std::string& name, bool succeeded) {
  Task& task = Find(name);
  const std::set<std::string> signals =
      std::exchange(task.attempt.signals_after_write, {});
  auto before = std::exchange(task.attempt.files_before_write, std::nullopt);
  if (!succeeded && before.has_value()) {
    task.attempt.files = *std::move(before);
    task.attempt.write_deadline.reset();
    task.attempt.write_wanted_at =
        view_.now + kTemplateWriteRetry + Milliseconds(1);
  }
  if (succeeded && !stopping_since_.has_value())
    task.signals_due.insert(signals.begin(), signals.end());
  Settle();
}

}  // namespace jaco::sim
