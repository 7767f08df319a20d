#include "jaco/agent/runner/check_runner.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/runner/lifecycle.h"
#include "jaco/agent/runner/task_spec.h"
#include "jaco/base/check.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::agent {
namespace {

// A starting task is checked at least this often, so that it enters service
// quickly.
constexpr Duration kStartingInterval = Milliseconds(250);
// Like kStartingInterval, but for script checks, which are more expensive.
constexpr Duration kStartingScriptInterval = Seconds(1);
// How long a task counts as starting, unless its check asks for more.
constexpr Duration kStartingTime = Seconds(60);

int PositionOf(const jobs::Group& group, const std::string& task) {
  for (int i = 0; i < group.tasks_size(); ++i) {
    if (group.tasks(i).name() == task) return i;
  }
  return -1;
}

int FirstMainTaskOf(const jobs::Group& group) {
  for (int i = 0; i < group.tasks_size(); ++i) {
    if (IsMain(group.tasks(i))) return i;
  }
  return 0;
}

// Returns the time between the runs of a check that has not passed yet.
Duration StartingPause(const jobs::Check& check, Duration running) {
  const Duration interval = Nanoseconds(check.interval_ns());
  const Duration period = Nanoseconds(check.start_period_ns());
  if (check.start_interval_ns() > 0)
    return running < period ? Nanoseconds(check.start_interval_ns()) : interval;
  if (running >= std::max(kStartingTime, period)) return interval;
  return std::min(interval, check.type() == jobs::CHECK_TYPE_SCRIPT
                                ? kStartingScriptInterval
                                : kStartingInterval);
}

}  // namespace

void CheckRunner::OnAssignment() {
  ListChecks();
  if (version_ == alloc_.assignment().version_index()) return;
  version_ = alloc_.assignment().version_index();
  version_since_ = alloc_.Now();
  overdue_ = false;
}

void CheckRunner::Restore() {
  for (size_t i = 0; i < monitors_.size(); ++i) {
    monitors_[i].passing_since =
        alloc_.PastInstant(record_.checks(static_cast<int>(i)).unix_ms());
  }
}

// Rebuilds the list of checks. An in-place update preserves the checks and
// their order, but may change the indexes of their services.
void CheckRunner::ListChecks() {
  size_t count = 0;
  for (int i = 0; i < alloc_.group().services_size(); ++i) {
    const jobs::Service& service = alloc_.group().services(i);
    for (int j = 0; j < service.checks_size(); ++j, ++count) {
      if (count == monitors_.size())
        monitors_.push_back(
            {.due = alloc_.Now(), .passing_since = alloc_.Now()});
      if (record_.checks_size() <= static_cast<int>(count))
        record_.add_checks();
      const std::string& task = service.checks(j).task();
      Monitor& monitor = monitors_[count];
      monitor.service = i;
      monitor.check = j;
      monitor.task =
          PositionOf(alloc_.group(), task.empty() ? service.task() : task);
    }
  }
  monitors_.resize(count);
}

const jobs::Check& CheckRunner::CheckOf(const Monitor& monitor) const {
  return alloc_.group().services(monitor.service).checks(monitor.check);
}

bool CheckRunner::Covers(const Monitor& monitor, int task) const {
  return monitor.task >= 0 ? monitor.task == task
                           : !IsEphemeral(alloc_.group().tasks(task));
}

Instant CheckRunner::RunningSince(const Monitor& monitor) const {
  std::optional<Instant> since;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (!Covers(monitor, i)) continue;
    if (!tasks_[i].is_running() || !tasks_[i].has_process() ||
        tasks_[i].is_restarting())
      return Instant::Never();
    since = std::max(since.value_or(tasks_[i].running_since()),
                     tasks_[i].running_since());
  }
  return since.value_or(Instant::Never());
}

int CheckRunner::TaskOf(const Monitor& monitor) const {
  return monitor.task >= 0 ? monitor.task : FirstMainTaskOf(alloc_.group());
}

std::set<std::string> CheckRunner::VariablesOf(int task) const {
  std::set<std::string> used;
  for (const Monitor& monitor : monitors_) {
    if (TaskOf(monitor) == task) used.merge(VariablesIn(CheckOf(monitor)));
  }
  return used;
}

// Without its variables, a check would fail and could restart a healthy task.
bool CheckRunner::LacksVariables(const Monitor& monitor) const {
  const int task = TaskOf(monitor);
  return !tasks_[task].templates().check_variables().has_value() &&
         std::ranges::any_of(
             record_.tasks(task).check_variables(),
             [&](const std::string& name) {
               return VariablesIn(CheckOf(monitor)).contains(name);
             });
}

Instant CheckRunner::StepChecks() {
  JACO_CHECK(static_cast<int>(monitors_.size()) <= record_.checks_size());
  Instant next = Instant::Never();
  for (size_t i = 0; i < monitors_.size(); ++i) {
    const Monitor& monitor = monitors_[i];
    if (monitor.in_flight || RunningSince(monitor) == Instant::Never())
      continue;
    if (LacksVariables(monitor)) continue;
    Instant due = monitor.due;
    if (const int64_t wait = CheckOf(monitor).start_interval_ns(); wait > 0)
      due = std::max(due, RunningSince(monitor) + Nanoseconds(wait));
    if (due <= alloc_.Now()) {
      RunProbe(i);
    } else {
      next = std::min(next, due);
    }
  }
  return next;
}

void CheckRunner::RunProbe(size_t position) {
  Monitor& monitor = monitors_[position];
  JACO_CHECK(!monitor.in_flight && !record_.stopping());
  monitor.in_flight = true;
  const int task = TaskOf(monitor);
  alloc_.processes().Ask(
      alloc_.IdOf(task),
      ProbeOf(setup_.ContextOf(task), alloc_.group().services(monitor.service),
              CheckOf(monitor),
              tasks_[task].templates().check_variables().value_or(
                  jobs::Variables::Values())),
      alloc_.Guard([this, position, generation = monitor.generation](
                       const ProbeResult& result) {
        if (position >= monitors_.size()) return;
        monitors_[position].in_flight = false;
        if (monitors_[position].generation == generation &&
            !record_.stopping()) {
          OnResult(position, result);
        }
        alloc_.Step();
      }));
}

void CheckRunner::OnResult(size_t position, const ProbeResult& result) {
  Monitor& monitor = monitors_[position];
  const Instant since = RunningSince(monitor);
  if (since == Instant::Never()) return;
  const jobs::Check& check = CheckOf(monitor);
  monitor.has_passed |= result.passed;
  Duration pause = Nanoseconds(check.interval_ns());
  jobs::CheckState& state = *record_.mutable_checks(static_cast<int>(position));
  const bool was_passing = state.status() == jobs::CHECK_STATUS_PASSING;
  if (!monitor.has_passed && !was_passing)
    pause = StartingPause(check, alloc_.Now() - since);
  monitor.due = alloc_.Now() + pause;
  monitor.contrary = result.passed == was_passing ? 0 : monitor.contrary + 1;
  const uint32_t needed = was_passing ? check.failures_before_critical()
                                      : check.success_before_passing();
  if (result.passed) monitor.failures = 0;
  if (monitor.contrary > 0 && monitor.contrary < needed) return;
  // An initially passing check may never have passed.
  if (was_passing && !result.passed &&
      (monitor.has_passed || !check.initially_passing()))
    state.set_failed_after_passing(true);
  const auto status =
      result.passed ? jobs::CHECK_STATUS_PASSING : jobs::CHECK_STATUS_FAILING;
  // A check's output may contain a timestamp, so changes in output alone are
  // reported only occasionally.
  const std::string output = EventText(result.output);
  const bool has_new_output =
      !result.passed && output != state.output() &&
      alloc_.WallMs() - state.unix_ms() >
          std::min(alloc_.Now() - since, kStartingTime).milliseconds() / 2;
  if (state.status() != status || has_new_output)
    SetCheckState(position, status, output);
  if (!result.passed &&
      alloc_.Now() - since >= Nanoseconds(check.restart_grace_ns())) {
    CountFailure(monitor);
  }
}

void CheckRunner::SetCheckState(size_t position, jobs::CheckStatus status,
                                const std::string& output) {
  jobs::CheckState& state = *record_.mutable_checks(static_cast<int>(position));
  state.set_status(status);
  state.set_output(output);
  state.set_unix_ms(alloc_.WallMs());
  monitors_[position].passing_since = alloc_.Now();
  monitors_[position].contrary = 0;
  alloc_.MarkDirty();
  alloc_.NotifyChanged();
}

// An initially passing check first runs after its interval. It would otherwise
// fail at once for a program that is still starting.
void CheckRunner::OnTaskStarted(int task) {
  for (size_t i = 0; i < monitors_.size(); ++i) {
    Monitor& monitor = monitors_[i];
    if (!Covers(monitor, task) || !CheckOf(monitor).initially_passing())
      continue;
    SetCheckState(i, jobs::CHECK_STATUS_PASSING, "");
    monitor.due = alloc_.Now() + Nanoseconds(CheckOf(monitor).interval_ns());
  }
}

// Counts at most one failure per check interval, even though a starting task is
// checked more often.
void CheckRunner::CountFailure(Monitor& monitor) {
  const jobs::Check& check = CheckOf(monitor);
  if (check.restart_limit() == 0) return;
  if (monitor.failures > 0 &&
      alloc_.Now() - monitor.counted_at < Nanoseconds(check.interval_ns()))
    return;
  monitor.counted_at = alloc_.Now();
  if (++monitor.failures < check.restart_limit()) return;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (!Covers(monitor, i)) continue;
    JACO_RARE("agent: a check restarts a task");
    JACO_CHECK(!tasks_[i].is_restarting());
    tasks_[i].Restart(
        RestartCause::kCheck,
        absl::StrCat("healthcheck: check \"", check.name(), "\" unhealthy"));
  }
}

void CheckRunner::OnTaskExited(int task) {
  for (size_t i = 0; i < monitors_.size(); ++i) {
    Monitor& monitor = monitors_[i];
    if (!Covers(monitor, task)) continue;
    ++monitor.generation;
    monitor.due = alloc_.Now();
    monitor.failures = monitor.contrary = 0;
    monitor.has_passed = false;
    // Keep a failing state visible, because it may explain why the task exited.
    jobs::CheckState& state = *record_.mutable_checks(static_cast<int>(i));
    if (state.status() == jobs::CHECK_STATUS_PASSING) state.Clear();
    state.clear_failed_after_passing();
  }
}

// ---- The health of the allocation.

Instant CheckRunner::SteadySince() const {
  if (jobs::IsBatch(alloc_.assignment().job().type())) return Instant::Never();
  // The checks of a restarting task are paused, so their states are outdated.
  if (std::ranges::any_of(tasks_, &TaskRunner::is_restarting))
    return Instant::Never();
  std::optional<Instant> since;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (IsPoststop(alloc_.group().tasks(i)) || record_.tasks(i).succeeded())
      continue;
    if (!tasks_[i].is_running()) return Instant::Never();
    since = std::max(since, std::optional(tasks_[i].running_since()));
  }
  return since.value_or(Instant::Never());
}

Instant CheckRunner::PassingSince() const {
  Instant since = SteadySince();
  for (size_t i = 0; i < monitors_.size(); ++i) {
    const int task = monitors_[i].task;
    if (CheckOf(monitors_[i]).ignored_on_update() ||
        (task >= 0 && IsEphemeral(alloc_.group().tasks(task)))) {
      continue;
    }
    if (record_.checks(static_cast<int>(i)).status() !=
        jobs::CHECK_STATUS_PASSING) {
      return Instant::Never();
    }
    since = std::max(since, monitors_[i].passing_since);
  }
  return since;
}

Instant CheckRunner::StepHealth(bool is_over) {
  Instant since =
      alloc_.assignment().ignores_checks() ? SteadySince() : PassingSince();
  if (since != Instant::Never()) {
    since = since + Nanoseconds(alloc_.assignment().min_healthy_time_ns());
  }
  const bool healthy = since <= alloc_.Now();
  if (std::exchange(healthy_, healthy) != healthy) alloc_.NotifyChanged();
  const Duration timeout =
      Nanoseconds(alloc_.assignment().healthy_deadline_ns());
  const bool has_deadline =
      timeout != Duration() && record_.healthy_version() != version_;
  if (healthy && has_deadline) {
    record_.set_healthy_version(version_);
    alloc_.MarkDirty();
  }
  if (healthy) return Instant::Never();
  if (!has_deadline || overdue_ || is_over) return since;
  if (alloc_.Now() < version_since_ + timeout)
    return std::min(since, version_since_ + timeout);
  JACO_RARE("agent: the healthy deadline passes");
  overdue_ = true;
  alloc_.TrackerFor(0).Note(
      "Alloc Unhealthy", absl::StrCat("Not healthy within healthy_deadline of ",
                                      DurationText(timeout)));
  return since;
}

void CheckRunner::AddTo(jobs::Report& report) const {
  report.set_healthy(healthy_);
  *report.mutable_checks() = record_.checks();
  if (overdue_) report.set_overdue_version(version_);
}

}  // namespace jaco::agent
