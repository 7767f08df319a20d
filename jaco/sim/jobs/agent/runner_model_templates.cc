// Predicts what an agent does when the output of a template changes.

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/env/processes.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/sim/jobs/agent/runner_model.h"
#include "jaco/sim/jobs/agent/template_model.h"

namespace jaco::sim {
namespace {

// The longest time for which a generated job can postpone a restart.
constexpr Duration kTemplateWavesMax = Seconds(25);

}  // namespace

void RunnerModel::OnInputs() {
  for (Task& task : tasks_) {
    if (task.phase == Phase::kDead || SpecOf(task).templates().empty())
      continue;
    task.output = PredictTemplates(SpecOf(task), assignment_.slot(),
                                   view_.node.name(), view_.inputs);
    UpdateTemplateDeadlines(task);
  }
}

std::pair<Duration, int64_t> RunnerModel::Waves() const {
  Duration notice;
  int64_t splay_ns = 0;
  for (const Task& task : tasks_) {
    notice = std::max(notice, RestartNotice(task));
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
          notice == Duration() ? 1 : waves};
}

void RunnerModel::UpdateTemplateDeadlines(Task& task) {
  Attempt& attempt = task.attempt;
  // The task fails when its next start is due, which has a random delay.
  if (task.phase == Phase::kWaiting &&
      task.output.status == TemplateOutput::kError)
    LoseTrack();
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
    attempt.write_deadline = view_.now + splay + Milliseconds(300);
  }
}

void RunnerModel::CheckTemplateRestart(const Task& task) const {
  if (task.output.status != TemplateOutput::kComplete)
    return Fail("task_config", &task,
                "was stopped for a template that cannot be rendered");
  const Instant outdated = *task.attempt.outdated_since;
  if (assigned_at_ >= outdated) return;
  const auto [length, waves] = Waves();
  Duration least = RestartNotice(task);
  if (waves > 1 && !jobs::IsOnEveryHost(assignment_.job().type())) {
    const int64_t round_ms = length.milliseconds() * waves;
    const int64_t turn_ms =
        length.milliseconds() * (assignment_.slot() % waves);
    // Start a little earlier, because the wall clock is rounded.
    const int64_t outdated_ms =
        view_.wall_ms - (view_.now - outdated).milliseconds() - 2;
    least = least +
            Milliseconds(
                (turn_ms + round_ms - outdated_ms % round_ms) % round_ms - 4);
  }
  if (view_.now < outdated + least)
    Fail("task_delay", &task,
         "was restarted for a template before its wave and shutdown_delay");
}

void RunnerModel::OnWrite(const std::string& name,
                          const std::vector<env::TaskFile>& files) {
  if (!exact_) return;
  Task& task = Find(name);
  Attempt& attempt = task.attempt;
  if (task.phase != Phase::kRunning ||
      task.output.status != TemplateOutput::kComplete)
    return Fail("task_config", &task, "should have kept its files");
  std::string expected;
  for (int i = 0; i < SpecOf(task).templates_size(); ++i) {
    const jobs::Template& one = SpecOf(task).templates(i);
    if (one.change_mode() == jobs::CHANGE_MODE_RESTART ||
        attempt.files[i] == task.output.files[i])
      continue;
    attempt.files[i] = task.output.files[i];
    absl::StrAppend(&expected, one.destination(), ":", one.mode(), ":",
                    attempt.files[i]);
    if (one.change_mode() == jobs::CHANGE_MODE_SIGNAL)
      attempt.signals_after_write.insert(one.change_signal());
  }
  std::string actual;
  for (const env::TaskFile& file : files)
    absl::StrAppend(&actual, file.path, ":", file.mode, ":", file.bytes);
  if (actual != expected)
    Fail("task_config", &task,
         absl::StrCat("is given \"", absl::CEscape(actual), "\" instead of \"",
                      absl::CEscape(expected), "\""));
  Settle();
}

void RunnerModel::OnWritten(const std::string& name) {
  Task& task = Find(name);
  const std::set<std::string> signals =
      std::exchange(task.attempt.signals_after_write, {});
  if (!stopping_since_.has_value())
    task.signals_due.insert(signals.begin(), signals.end());
  Settle();
}

}  // namespace jaco::sim
