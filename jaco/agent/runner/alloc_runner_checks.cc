// Runs an allocation's health checks. Their states are saved in the record, so
// that restarting the agent does not take services out of the catalog.

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/runner/alloc_runner.h"
#include "jaco/agent/runner/lifecycle.h"
#include "jaco/base/rare.h"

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

// Rebuilds the list of checks. An in-place update preserves the checks and
// their order, but may change the indexes of their services.
void AllocRunner::ListChecks() {
  size_t count = 0;
  for (int i = 0; i < group().services_size(); ++i) {
    const jobs::Service& service = group().services(i);
    for (int j = 0; j < service.checks_size(); ++j, ++count) {
      if (count == watches_.size())
        watches_.push_back({.due = Now(), .passing_since = Now()});
      if (record_.checks_size() <= static_cast<int>(count))
        record_.add_checks();
      const std::string& task = service.checks(j).task();
      Watch& watch = watches_[count];
      watch.service = i;
      watch.check = j;
      watch.task = PositionOf(group(), task.empty() ? service.task() : task);
    }
  }
  watches_.resize(count);
}

const jobs::Check& AllocRunner::CheckOf(const Watch& watch) const {
  return group().services(watch.service).checks(watch.check);
}

bool AllocRunner::Covers(const Watch& watch, int task) const {
  return watch.task >= 0 ? watch.task == task
                         : !IsEphemeral(group().tasks(task));
}

Instant AllocRunner::RunningSince(const Watch& watch) const {
  std::optional<Instant> since;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (!Covers(watch, i)) continue;
    if (!IsRunning(i) || !tasks_[i].followed || tasks_[i].restarts)
      return Instant::Never();
    since = std::max(since.value_or(tasks_[i].running_since),
                     tasks_[i].running_since);
  }
  return since.value_or(Instant::Never());
}

int AllocRunner::TaskOf(const Watch& watch) const {
  return watch.task >= 0 ? watch.task : FirstMainTaskOf(group());
}

void AllocRunner::ChooseCheckVariables(int task, const RenderedTask& rendered) {
  std::set<std::string> used;
  for (const Watch& watch : watches_) {
    if (TaskOf(watch) == task) used.merge(VariablesIn(CheckOf(watch)));
  }
  TaskRecord& record = *record_.mutable_tasks(task);
  record.clear_check_variables();
  for (const std::string& name : used) {
    if (rendered.from_templates.contains(name))
      record.add_check_variables(name);
  }
  KeepCheckVariables(task, rendered);
}

void AllocRunner::KeepCheckVariables(int task, const RenderedTask& rendered) {
  jobs::Variables::Values& values = tasks_[task].check_variables.emplace();
  for (const std::string& name : record_.tasks(task).check_variables()) {
    const auto found = rendered.from_templates.find(name);
    if (found != rendered.from_templates.end()) values.insert(*found);
  }
}

// Without its variables, a check would fail and could restart a healthy task.
bool AllocRunner::LacksVariables(const Watch& watch) const {
  const int task = TaskOf(watch);
  return !tasks_[task].check_variables.has_value() &&
         std::ranges::any_of(
             record_.tasks(task).check_variables(),
             [&](const std::string& name) {
               return VariablesIn(CheckOf(watch)).contains(name);
             });
}

Instant AllocRunner::StepChecks() {
  Instant next = Instant::Never();
  for (size_t i = 0; i < watches_.size(); ++i) {
    const Watch& watch = watches_[i];
    if (watch.asking || RunningSince(watch) == Instant::Never()) continue;
    if (LacksVariables(watch)) continue;
    Instant due = watch.due;
    if (const int64_t wait = CheckOf(watch).start_interval_ns(); wait > 0)
      due = std::max(due, RunningSince(watch) + Nanoseconds(wait));
    if (due <= Now()) {
      Ask(i);
    } else {
      next = std::min(next, due);
    }
  }
  return next;
}

void AllocRunner::Ask(size_t position) {
  Watch& watch = watches_[position];
  watch.asking = true;
  const int task = TaskOf(watch);
  context_.outside.processes->Ask(
      IdOf(task),
      ProbeOf(setup_->ContextOf(task), group().services(watch.service),
              CheckOf(watch),
              tasks_[task].check_variables.value_or(jobs::Variables::Values())),
      [this, alive = std::weak_ptr(alive_), position,
       round = watch.round](const ProbeResult& result) {
        if (alive.expired() || position >= watches_.size()) return;
        watches_[position].asking = false;
        if (watches_[position].round == round && !record_.stopping()) {
          OnAnswer(position, result);
        }
        Step();
      });
}

void AllocRunner::OnAnswer(size_t position, const ProbeResult& result) {
  Watch& watch = watches_[position];
  const Instant since = RunningSince(watch);
  if (since == Instant::Never()) return;
  const jobs::Check& check = CheckOf(watch);
  watch.has_passed |= result.passed;
  Duration pause = Nanoseconds(check.interval_ns());
  const jobs::CheckState& state = record_.checks(static_cast<int>(position));
  const bool was_passing = state.status() == jobs::CHECK_STATUS_PASSING;
  if (!watch.has_passed && !was_passing)
    pause = StartingPause(check, Now() - since);
  watch.due = Now() + pause;
  watch.contrary = result.passed == was_passing ? 0 : watch.contrary + 1;
  const uint32_t needed = was_passing ? check.failures_before_critical()
                                      : check.success_before_passing();
  if (result.passed) watch.failures = 0;
  if (watch.contrary > 0 && watch.contrary < needed) return;
  const auto status =
      result.passed ? jobs::CHECK_STATUS_PASSING : jobs::CHECK_STATUS_FAILING;
  // A check's output may contain a timestamp, so changes in output alone are
  // reported only occasionally.
  const std::string output = EventText(result.output);
  const bool says_more =
      !result.passed && output != state.output() &&
      WallMs() - state.unix_ms() >
          std::min(Now() - since, kStartingTime).milliseconds() / 2;
  if (state.status() != status || says_more)
    SetCheckState(position, status, output);
  if (!result.passed &&
      Now() - since >= Nanoseconds(check.restart_grace_ns())) {
    CountFailure(watch);
  }
}

void AllocRunner::SetCheckState(size_t position, jobs::CheckStatus status,
                                const std::string& output) {
  jobs::CheckState& state = *record_.mutable_checks(static_cast<int>(position));
  state.set_status(status);
  state.set_output(output);
  state.set_unix_ms(WallMs());
  watches_[position].passing_since = Now();
  watches_[position].contrary = 0;
  Change();
}

// Such a check first runs after its interval. It would otherwise fail at once
// for a program that is still starting.
void AllocRunner::PassInitially(int task) {
  for (size_t i = 0; i < watches_.size(); ++i) {
    Watch& watch = watches_[i];
    if (!Covers(watch, task) || !CheckOf(watch).initially_passing()) continue;
    SetCheckState(i, jobs::CHECK_STATUS_PASSING, "");
    watch.due = Now() + Nanoseconds(CheckOf(watch).interval_ns());
  }
}

// Counts at most one failure per check interval, even though a starting task is
// checked more often.
void AllocRunner::CountFailure(Watch& watch) {
  const jobs::Check& check = CheckOf(watch);
  if (check.restart_limit() == 0) return;
  if (watch.failures > 0 &&
      Now() - watch.counted_at < Nanoseconds(check.interval_ns()))
    return;
  watch.counted_at = Now();
  if (++watch.failures < check.restart_limit()) return;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (!Covers(watch, i)) continue;
    JACO_RARE("agent: a check restarts a task");
    tasks_[i].unhealthy = true;
    StopForRestart(
        i, absl::StrCat("healthcheck: check \"", check.name(), "\" unhealthy"));
  }
}

void AllocRunner::ResetChecks(int task) {
  for (size_t i = 0; i < watches_.size(); ++i) {
    Watch& watch = watches_[i];
    if (!Covers(watch, task)) continue;
    ++watch.round;
    watch.due = Now();
    watch.failures = watch.contrary = 0;
    watch.has_passed = false;
    // Keep a failing state visible, because it may explain why the task exited.
    jobs::CheckState& state = *record_.mutable_checks(static_cast<int>(i));
    if (state.status() == jobs::CHECK_STATUS_PASSING) state.Clear();
  }
}

Instant AllocRunner::PassingSince() const {
  Instant since = SteadySince();
  for (size_t i = 0; i < watches_.size(); ++i) {
    const int task = watches_[i].task;
    if (CheckOf(watches_[i]).ignored_on_update() ||
        (task >= 0 && IsEphemeral(group().tasks(task)))) {
      continue;
    }
    if (record_.checks(static_cast<int>(i)).status() !=
        jobs::CHECK_STATUS_PASSING) {
      return Instant::Never();
    }
    since = std::max(since, watches_[i].passing_since);
  }
  return since;
}

}  // namespace jaco::agent
