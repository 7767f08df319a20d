// Predicts health checks, the health of an allocation, and its reports.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/agent/env/processes.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/agent/launch_model.h"
#include "jaco/sim/cluster/jobs/agent/runner_model.h"

namespace jaco::sim {

// Each generated check of a group has its own timeout, which identifies it.
RunnerModel::Check* RunnerModel::FindCheck(Duration timeout) {
  const auto check = absl::c_find_if(checks_, [&](const Check& one) {
    return one.spec.timeout_ns() == timeout.nanoseconds();
  });
  return check == checks_.end() ? nullptr : &*check;
}

bool RunnerModel::Covers(const Check& check, const Task& task) const {
  const std::string& name =
      check.spec.task().empty() ? check.service.task() : check.spec.task();
  return name.empty() || name == SpecOf(task).name();
}

// Returns since when the check's tasks have been running, or nullopt if the
// check must not run.
std::optional<Instant> RunnerModel::CheckedSince(const Check& check) const {
  std::optional<Instant> since;
  for (const Task& task : tasks_) {
    if (!Covers(check, task)) continue;
    if (task.phase != Phase::kRunning || task.attempt.restart_at.has_value() ||
        stopping_since_.has_value())
      return std::nullopt;
    since = std::max(since, std::optional(task.attempt.running_since.at));
  }
  return since;
}

bool RunnerModel::MayRestartForTemplate() const {
  return absl::c_any_of(tasks_, [](const Task& task) {
    return task.attempt.outdated_since.has_value();
  });
}

void RunnerModel::OnProbe(const std::string& name, const agent::Probe& probe) {
  const Task& task = Find(name);
  Check* check = FindCheck(probe.timeout);
  if (check == nullptr || !Covers(*check, task) ||
      (task.position != 0 && Covers(*check, tasks_.front())))
    return Fail("task_check", &task, "gets a check that it does not have");
  Fail("task_check", &task,
       CheckProbe(view_.node, assignment_, SpecOf(task), check->service,
                  check->spec, probe));
  const bool early =
      check->has_passed &&
      view_.now < check->last_result + Nanoseconds(check->spec.interval_ns());
  if (check->in_flight || !CheckedSince(*check).has_value() ||
      (early && !MayRestartForTemplate()))
    Fail("task_check", &task, "is checked although no check is due");
  check->in_flight = true;
  check->obsolete = false;
}

void RunnerModel::CheckProbeDeadlines() {
  for (const Check& check : checks_) {
    const std::optional<Instant> since = CheckedSince(check);
    if (check.in_flight || !since.has_value() || MayRestartForTemplate())
      continue;
    if (view_.now > std::max(*since, check.last_result) +
                        Nanoseconds(check.spec.interval_ns()) +
                        Milliseconds(1)) {
      Fail("task_check", nullptr, "has missed the check " + check.spec.name());
    }
  }
}

void RunnerModel::OnProbeResult(Duration timeout,
                                const agent::ProbeResult& result) {
  Check* check = FindCheck(timeout);
  if (check == nullptr) return;
  check->in_flight = false;
  check->last_result = view_.now;
  const std::optional<Instant> since = CheckedSince(*check);
  if (check->obsolete || !since.has_value()) return;
  const uint32_t limit = check->spec.restart_limit();
  const bool passed = result.passed;
  const jobs::CheckStatus status =
      passed ? jobs::CHECK_STATUS_PASSING : jobs::CHECK_STATUS_FAILING;
  const bool changes = std::exchange(check->status, status) != status;
  // Reports must be valid UTF-8.
  if (changes)
    check->output = absl::StrReplaceAll(result.output, {{"\xff", "?"}});
  // The agent ignores the result if it has begun the restart.
  if (MayRestartForTemplate() && (changes || (!passed && limit > 0)))
    LoseTrack();
  if (changes)
    check->passing_since =
        passed ? std::optional(Moment{view_.now, view_.wall_ms}) : std::nullopt;
  check->has_passed |= passed;
  if (passed) check->failures = 0;
  const bool counts =
      !passed && limit > 0 &&
      view_.now - *since >= Nanoseconds(check->spec.restart_grace_ns()) &&
      (check->failures == 0 || view_.now - check->last_counted >=
                                   Nanoseconds(check->spec.interval_ns()));
  if (counts) check->last_counted = view_.now;
  if (counts && ++check->failures >= limit) {
    for (Task& task : tasks_) {
      if (!Covers(*check, task)) continue;
      task.attempt.unhealthy = true;
      task.attempt.restart_at = view_.now;
    }
  }
  if (changes || counts) Settle();
}

Instant RunnerModel::HealthyAt() const {
  if (jobs::IsBatch(assignment_.job().type())) return Instant::Never();
  Instant since = tasks_.front().attempt.running_since.at;
  for (const Task& task : tasks_) {
    if (task.phase != Phase::kRunning || task.attempt.IsRestarting())
      return Instant::Never();
    since = std::max(since, task.attempt.running_since.at);
  }
  for (const Check& check : checks_) {
    if (assignment_.ignores_checks()) break;
    if (!check.passing_since.has_value()) return Instant::Never();
    since = std::max(since, check.passing_since->at);
  }
  return since + Nanoseconds(assignment_.min_healthy_time_ns());
}

void RunnerModel::UpdateHealth() {
  if (assignment_.healthy_deadline_ns() == 0 || met_deadline_ || IsOver())
    return;
  const Instant deadline =
      version_since_ + Nanoseconds(assignment_.healthy_deadline_ns());
  overdue_ |= deadline <= view_.now && deadline < HealthyAt();
  met_deadline_ = HealthyAt() <= view_.now;
}

std::string RunnerModel::HealthDifference(const jobs::Report& report) const {
  const auto is_now = [this](Instant time) {
    return time <= view_.now && view_.now - time < Microseconds(1);
  };
  if (!is_now(HealthyAt()) && report.healthy() != (HealthyAt() <= view_.now)) {
    return report.healthy() ? "as healthy before its tasks and checks have "
                              "been well for min_healthy_time"
                            : "as not healthy, but it is healthy";
  }
  if (!is_now(version_since_ +
              Nanoseconds(assignment_.healthy_deadline_ns())) &&
      report.overdue_version() !=
          (overdue_ ? assignment_.version_index() : 0)) {
    return overdue_ ? "as within its healthy_deadline, which it has missed"
                    : "as having missed its healthy_deadline, which it has not";
  }
  const bool checks_match = absl::c_equal(
      checks_, report.checks(),
      [](const Check& check, const jobs::CheckState& state) {
        return state.status() == check.status && state.output() == check.output;
      });
  return checks_match ? "" : "with the wrong state of a check";
}

std::string RunnerModel::ReportDifference(const jobs::Report& report) const {
  if (static_cast<size_t>(report.tasks_size()) != tasks_.size())
    return "with the wrong number of tasks";
  bool succeeded =
      absl::c_all_of(tasks_, [](const Task& task) { return task.succeeded; });
  bool failed = false;
  jobs::ClientStatus status = jobs::CLIENT_STATUS_PENDING;
  for (const Task& task : tasks_) {
    const jobs::TaskState& state = report.tasks(task.position);
    if (SpecOf(task).leader()) succeeded = task.succeeded;
    failed |= task.failed;
    if (task.phase == Phase::kRunning) status = jobs::CLIENT_STATUS_RUNNING;
    // A task that is about to restart is pending, which deregisters it.
    jobs::TaskPhase phase = task.phase == Phase::kDead
                                ? jobs::TASK_PHASE_DEAD
                                : jobs::TASK_PHASE_PENDING;
    if (task.phase == Phase::kRunning && !task.attempt.IsRestarting())
      phase = jobs::TASK_PHASE_RUNNING;
    if (state.phase() == phase && state.restarts() == task.restarts &&
        state.failed() == task.failed)
      continue;
    return absl::StrCat(
        "with task ", state.name(), state.failed() ? " failed" : "", " in ",
        jobs::TaskPhase_Name(state.phase()), " after ", state.restarts(),
        " restarts, instead of", task.failed ? " failed" : "", " in ",
        jobs::TaskPhase_Name(phase), " after ", task.restarts);
  }
  if (IsOver())
    status = failed                ? jobs::CLIENT_STATUS_FAILED
             : lost_ && !succeeded ? jobs::CLIENT_STATUS_LOST
                                   : jobs::CLIENT_STATUS_COMPLETE;
  if (report.status() != status)
    return absl::StrCat("as ", jobs::ClientStatus_Name(report.status()),
                        " instead of ", jobs::ClientStatus_Name(status));
  if (report.succeeded() !=
      (succeeded && status == jobs::CLIENT_STATUS_COMPLETE))
    return report.succeeded() ? "as successful, but it is not"
                              : "as unsuccessful, but it has succeeded";
  return "";
}

void RunnerModel::OnReport(const jobs::Report& report) {
  if (!exact_) return;
  UpdateHealth();
  if (const std::string error = ReportDifference(report); !error.empty())
    Fail("task_restart", nullptr, "is reported " + error);
  if (const std::string error = HealthDifference(report); !error.empty())
    Fail("task_health", nullptr, "is reported " + error);
  for (int i = 0; i < report.tasks_size() && i < group().tasks_size(); ++i) {
    Fail("task_restart", &tasks_[i],
         tasks_[i].events.Difference(report.tasks(i)));
    CheckMissingKey(tasks_[i], report.tasks(i));
  }
  last_report_ = report;
  unreported_since_.reset();
}

void RunnerModel::CheckReported(Instant free_since) {
  if (!exact_ || !last_report_.has_value() ||
      last_report_->status() > jobs::CLIENT_STATUS_RUNNING)
    return;
  // The deadline of an earlier version needs no correction.
  if (last_report_->overdue_version() != assignment_.version_index())
    last_report_->clear_overdue_version();
  const std::string error =
      ReportDifference(*last_report_) + HealthDifference(*last_report_);
  if (error.empty()) return unreported_since_.reset();
  if (!unreported_since_.has_value()) unreported_since_ = view_.now;
  if (view_.now - std::max(*unreported_since_, free_since) > Milliseconds(100))
    Fail("task_health", nullptr, "is still reported " + error);
}

}  // namespace jaco::sim
