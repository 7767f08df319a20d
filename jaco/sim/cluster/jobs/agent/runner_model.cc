#include "jaco/sim/cluster/jobs/agent/runner_model.h"

#include <algorithm>
#include <cstddef>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/check.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/agent/launch_model.h"

namespace jaco::sim {
namespace {

// Simulated timers fire a few nanoseconds late.
constexpr Duration kAgentTimerSlack = Microseconds(1);
// How far a node's wall clock may move when its agent restarts.
constexpr Duration kAgentClockStep = Milliseconds(2'002);

}  // namespace

RunnerModel::RunnerModel(const AgentView& view,
                         const jobs::Assignment& assignment)
    : view_(view), lost_(assignment.has_run()) {
  for (int i = 0; i < assignment.job().groups(0).tasks_size(); ++i) {
    Task& task = tasks_.emplace_back();
    task.position = i;
    task.latest_start = view.now;
    task.events.Add(lost_ ? "Failed Restoring Task" : "Received", view.wall_ms);
  }
  OnAssignment(assignment);
}

RunnerModel::Task& RunnerModel::Find(const std::string& name) {
  const auto task = absl::c_find_if(
      tasks_, [&](const Task& one) { return SpecOf(one).name() == name; });
  JACO_CHECK_MSG(task != tasks_.end(), "unknown task ", name);
  return *task;
}

void RunnerModel::Fail(absl::string_view invariant, const Task* task,
                       absl::string_view what) const {
  if (exact_) FailAlways(invariant, task, what);
}

void RunnerModel::FailAlways(absl::string_view invariant, const Task* task,
                             absl::string_view what) const {
  if (what.empty()) return;
  view_.findings.Report(
      invariant,
      absl::StrCat(
          task == nullptr ? "" : "task " + SpecOf(*task).name() + " of ",
          jobs::NameOf(assignment_.job().id(), group().name(),
                       assignment_.slot()),
          " (", assignment_.id(), ") ", what));
}

bool RunnerModel::IsOver() const {
  return absl::c_all_of(
      tasks_, [](const Task& task) { return task.phase == Phase::kDead; });
}

Duration RunnerModel::ShutdownDelay(const Task& task) const {
  return Nanoseconds(group().shutdown_delay_ns() +
                     SpecOf(task).shutdown_delay_ns());
}

Instant RunnerModel::StopTime(const Task& task) const {
  return *stopping_since_ +
         (abandoned_ || lost_ ? Duration() : ShutdownDelay(task));
}

void RunnerModel::UpdateStopping() {
  const bool ends_group = absl::c_any_of(tasks_, [&](const Task& task) {
    return task.failed || (task.phase == Phase::kDead && SpecOf(task).leader());
  });
  if (!stopping_since_.has_value() &&
      (ends_group || assignment_.stop() || abandoned_ || lost_))
    stopping_since_ = view_.now;
}

// Draws the consequences of a change that the agent must save.
void RunnerModel::Settle() {
  last_change_ = view_.now;
  UpdateStopping();
  for (Task& task : tasks_) FailForTemplate(task);
  UpdateStopping();
  for (Task& task : tasks_) {
    if (task.phase == Phase::kWaiting && stopping_since_.has_value())
      task.phase = Phase::kDead;
    if (task.phase == Phase::kDead) task.events.Finish(view_.wall_ms);
    UpdateTemplateDeadlines(task);
  }
  UpdateHealth();
}

void RunnerModel::CheckDeadlines() {
  if (!exact_ || IsOver()) return;
  UpdateHealth();
  for (Task& task : tasks_) CheckDeadlines(task);
  CheckProbeDeadlines();
}

void RunnerModel::CheckDeadlines(Task& task) {
  const Instant now = view_.now;
  const auto expect_by = [&](std::optional<Instant> due,
                             absl::string_view invariant,
                             absl::string_view what) {
    if (!due.has_value() || now <= *due + kAgentTimerSlack) return;
    Fail(invariant, &task,
         absl::StrCat("should have ", what, " ", (now - *due).milliseconds(),
                      " ms ago"));
  };
  if (!task.signals_due.empty())
    Fail("task_signal", &task, "did not get " + *task.signals_due.begin());
  if (task.phase == Phase::kDead) return;
  if (task.phase == Phase::kWaiting) {
    const Duration lease = Nanoseconds(group().stop_on_client_after_ns());
    const bool blocked =
        !confirmed_at_.has_value() ||
        task.output.status != TemplateOutput::kComplete ||
        (lease != Duration() && now - *confirmed_at_ >= lease / 2);
    if (blocked) task.latest_start = std::max(task.latest_start, now);
    return expect_by(task.latest_start + kAgentSaveTime, "task_restart",
                     "started");
  }
  const Attempt& attempt = task.attempt;
  if (attempt.renewal_due)
    Fail("task_killed", &task,
         "did not have its stop_on_client_after extended");
  if (stopping_since_.has_value()) {
    if (!attempt.stop_signaled)
      expect_by(StopTime(task), "task_delay", "been stopped");
  } else if (confirmed_at_.has_value() && !attempt.restart_signaled) {
    if (!attempt.outdated_since.has_value())
      expect_by(attempt.restart_at, "task_restart", "been restarted");
    expect_by(attempt.restart_deadline, "task_config",
              "been restarted for its template");
    expect_by(attempt.write_deadline, "task_config",
              "had its template rewritten");
  }
}

void RunnerModel::OnAssignment(const jobs::Assignment& assignment) {
  if (static_cast<size_t>(assignment.job().groups(0).tasks_size()) !=
      tasks_.size())
    return FailAlways("task_launch", nullptr, "has its tasks changed in place");
  if (assignment.version_index() != assignment_.version_index()) {
    version_since_ = view_.now;
    met_deadline_ = overdue_ = false;
  }
  assignment_ = assignment;
  assigned_at_ = view_.now;
  size_t count = 0;
  for (const jobs::Service& service : group().services()) {
    for (const jobs::Check& check : service.checks()) {
      if (count == checks_.size()) checks_.emplace_back();
      checks_[count].service = service;
      checks_[count++].spec = check;
    }
  }
  for (Task& task : tasks_) task.attempt.restart_deadline.reset();
  OnInputs();
  Settle();
}

void RunnerModel::OnConfirmed(Instant asked) {
  confirmed_at_ = asked;
  for (Task& task : tasks_)
    task.attempt.renewal_due =
        group().stop_on_client_after_ns() != 0 && task.phase != Phase::kWaiting;
}

void RunnerModel::OnAbandoned() {
  if (!std::exchange(abandoned_, true)) Settle();
}

std::optional<std::string> RunnerModel::OnRequest(
    const jobs::AgentRequest& request) {
  std::string error = "not_found";
  for (Task& task : tasks_) {
    if (!request.task().empty() && request.task() != SpecOf(task).name())
      continue;
    if (request.has_log()) {
      if (!exact_ || last_change_ == view_.now) return std::nullopt;
      return task.phase == Phase::kDead ? kLogIsComplete : "";
    }
    if (!error.empty()) error = "conflict";
    if (task.phase != Phase::kRunning ||
        (stopping_since_.has_value() && !request.has_signal()))
      continue;
    error.clear();
    if (request.has_signal()) {
      task.signals_due.insert(request.signal());
    } else if (!task.attempt.restart_at.has_value()) {
      task.attempt.restart_at = view_.now + ShutdownDelay(task);
    }
  }
  Settle();
  return exact_ ? std::optional(error) : std::nullopt;
}

void RunnerModel::OnStart(const std::string& name,
                          const agent::ProcessSpec& spec) {
  Task& task = Find(name);
  FailAlways("task_launch", &task,
             CheckProcessSpec(view_.node, assignment_, SpecOf(task), spec));
  if (task.phase != Phase::kWaiting) {
    Fail("task_restart", &task,
         task.failed
             ? "was started again although it has no restart attempts left"
             : "was started but should not be");
  } else if (!confirmed_at_.has_value()) {
    Fail("task_wanted", &task, "was started before the servers confirmed it");
  } else if (view_.now < task.earliest_start.value_or(view_.now)) {
    Fail("task_restart", &task,
         absl::StrCat("was restarted ",
                      (*task.earliest_start - view_.now).milliseconds(),
                      " ms early"));
  }
  OnRenew(name, spec.lease);
  task.phase = Phase::kStarting;
  for (const agent::TaskFile& file : spec.files)
    task.attempt.files.push_back(file.bytes);
  task.attempt.files.resize(SpecOf(task).templates_size());
  // The files are rendered before the attempt is saved and has a lease.
  const bool may_be_older =
      view_.now - view_.inputs_replaced < kAgentSaveTime ||
      spec.lease != Instant::Never();
  if (!may_be_older && PeersOf(spec) != task.output.peers)
    Fail("task_config", &task,
         absl::StrCat("was given the service addresses ", PeersOf(spec),
                      " instead of ", task.output.peers));
  if (WaitsForPeers(SpecOf(task)) && PeersOf(spec).empty())
    Fail("task_config", &task,
         "was started without a healthy instance of its service");
  if (!may_be_older && (task.output.status != TemplateOutput::kComplete ||
                        task.output.files != task.attempt.files)) {
    Fail("task_config", &task,
         absl::StrCat("was started with ",
                      absl::CEscape(absl::StrJoin(task.attempt.files, "|")),
                      " instead of ",
                      task.output.status == TemplateOutput::kComplete
                          ? absl::CEscape(absl::StrJoin(task.output.files, "|"))
                          : "waiting for its inputs"));
  }
  Settle();
}

void RunnerModel::OnRenew(const std::string& name, Instant lease) {
  Find(name).attempt.renewal_due = false;
  const Duration length = Nanoseconds(group().stop_on_client_after_ns());
  if (lease == (length == Duration()
                    ? Instant::Never()
                    : confirmed_at_.value_or(Instant()) + length))
    return;
  Fail("task_launch", &Find(name), "would not stop at stop_on_client_after");
}

void RunnerModel::OnRunning(const std::string& name) {
  Task& task = Find(name);
  if (task.phase == Phase::kRunning) return;
  task.phase = Phase::kRunning;
  task.attempt.running_since = {view_.now, view_.wall_ms};
  task.events.Add("Started", view_.wall_ms);
  if (task.interval_start_ms == 0) task.interval_start_ms = view_.wall_ms;
  Settle();
}

void RunnerModel::OnStop(const std::string& name,
                         const agent::StopPolicy& policy) {
  Task& task = Find(name);
  Attempt& attempt = task.attempt;
  Fail("task_signal", &task, CheckStopPolicy(SpecOf(task), policy));
  const std::optional<Instant> due =
      stopping_since_.has_value() ? StopTime(task) : attempt.restart_at;
  if (!stopping_since_.has_value() && attempt.outdated_since.has_value()) {
    if (!due.has_value()) CheckTemplateRestart(task);
  } else if (!due.has_value()) {
    Fail("task_killed", &task, "was stopped without a reason");
  } else if (view_.now < *due) {
    Fail("task_delay", &task,
         absl::StrCat("was stopped ", (*due - view_.now).milliseconds(),
                      " ms before the end of its shutdown_delay"));
  }
  (stopping_since_.has_value() ? attempt.stop_signaled
                               : attempt.restart_signaled) = true;
  if (!stopping_since_.has_value()) return;
  if (absl::c_any_of(tasks_, [](const Task& one) { return one.failed; }))
    task.events.Add("Sibling Task Failed", view_.wall_ms);
  task.events.Add("Killing", view_.wall_ms);
}

void RunnerModel::OnSignal(const std::string& name, absl::string_view signal) {
  Task& task = Find(name);
  task.events.Add("Signaling", view_.wall_ms);
  if (task.signals_due.extract(std::string(signal)).empty())
    Fail("task_signal", &task,
         absl::StrCat("got ", signal, " without a reason"));
}

void RunnerModel::OnEnded(const std::string& name,
                          const agent::ProcessEnd& end) {
  using End = agent::ProcessEnd::Kind;
  Task& task = Find(name);
  const Attempt attempt = std::exchange(task.attempt, {});
  task.events.AddEnd(end, task.phase == Phase::kRunning, view_.wall_ms);
  if (end.kind == End::kStopped && stopping_since_.has_value())
    task.events.Add("Killed", view_.wall_ms);
  for (Check& check : checks_) {
    if (!Covers(check, task)) continue;
    if (check.status == jobs::CHECK_STATUS_PASSING) {
      check.status = jobs::CHECK_STATUS_PENDING;
      check.output.clear();
    }
    check.passing_since.reset();
    check.failures = 0;
    check.has_passed = false;
    check.obsolete = true;
  }
  if (task.interval_start_ms == 0 &&
      (end.kind == End::kExited || end.kind == End::kStopped))
    task.interval_start_ms = view_.wall_ms;
  task.phase = Phase::kDead;
  task.succeeded = jobs::IsBatch(assignment_.job().type()) &&
                   end.kind == End::kExited && end.exit_code == 0;
  if (end.kind == End::kUnknown) {
    // The process never started, so this does not count as a restart.
    task.phase = Phase::kWaiting;
    task.earliest_start.reset();
    task.latest_start = view_.now;
  } else if (end.kind == End::kNoStart) {
    task.failed = true;
  } else if (!task.succeeded && !stopping_since_.has_value()) {
    if (end.kind == End::kLeaseOver) {
      lost_ = true;
    } else if (end.kind == End::kStopped && !attempt.unhealthy) {
      Restart(task, Duration(), Duration());
    } else {
      RestartByPolicy(task);
    }
  }
  if (task.failed)
    task.events.Add("Not Restarting", view_.wall_ms, /*fails_task=*/true);
  Settle();
}

void RunnerModel::RestartByPolicy(Task& task) {
  const jobs::RestartPolicy& policy = SpecOf(task).restart();
  const Duration interval = Nanoseconds(policy.interval_ns());
  if (view_.wall_ms < task.interval_start_ms ||
      view_.wall_ms >= task.interval_start_ms + interval.milliseconds()) {
    task.interval_start_ms = view_.wall_ms;
    task.interval_failures = 0;
  }
  if (++task.interval_failures <= policy.attempts()) {
    // As in Nomad, the delay has up to 25 % of jitter.
    Restart(task, Nanoseconds(policy.delay_ns()),
            Nanoseconds(policy.delay_ns()) * 5 / 4);
  } else if (policy.waits()) {
    const Duration rest =
        interval - Milliseconds(view_.wall_ms - task.interval_start_ms);
    Restart(task, rest, rest);
  } else {
    task.failed = true;
  }
}

void RunnerModel::Restart(Task& task, Duration least, Duration most) {
  ++task.restarts;
  task.events.Add("Restarting", view_.wall_ms);
  task.phase = Phase::kWaiting;
  task.earliest_start = view_.now + least;
  task.latest_start = view_.now + most;
}

void RunnerModel::OnAgentExit(bool was_saving) {
  CheckDeadlines();
  agent_exit_ = {view_.now, view_.wall_ms};
  if (was_saving || MayRestartForTemplate()) LoseTrack();
  for (const Task& task : tasks_) {
    if (task.attempt.unhealthy || task.attempt.files_before_write.has_value())
      LoseTrack();
  }
}

void RunnerModel::OnAgentStart() {
  const auto restore = [this](Moment& moment) {
    moment.at = view_.now - Milliseconds(std::max<int64_t>(
                                0, view_.wall_ms - moment.wall_ms));
  };
  // How far the wall clock has jumped, at most.
  const Duration jump = Milliseconds(view_.wall_ms - agent_exit_.wall_ms + 3) -
                        (view_.now - agent_exit_.at);
  confirmed_at_.reset();
  last_report_.reset();
  abandoned_ = overdue_ = false;
  version_since_ = view_.now;
  if (stopping_since_.has_value()) stopping_since_ = view_.now;
  for (Task& task : tasks_) {
    Attempt& attempt = task.attempt;
    restore(attempt.running_since);
    attempt.stop_signaled = attempt.restart_signaled = false;
    if (attempt.restart_at.has_value())
      attempt.restart_at = view_.now + ShutdownDelay(task);
    if (task.earliest_start.has_value())
      task.earliest_start = std::min(
          *task.earliest_start - jump,
          view_.now + Nanoseconds(SpecOf(task).restart().interval_ns()));
    task.latest_start = task.latest_start + kAgentClockStep;
  }
  for (Check& check : checks_) {
    if (check.passing_since.has_value()) restore(*check.passing_since);
    check.last_result = view_.now;
    check.failures = 0;
    check.has_passed = check.in_flight = false;
  }
  OnInputs();
  UpdateHealth();
}

// The agent may have saved an attempt that it did not get to start.
void RunnerModel::OnAttach(const std::string& name) {
  if (Find(name).phase == Phase::kWaiting) LoseTrack();
}

}  // namespace jaco::sim
