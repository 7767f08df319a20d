#include "jaco/agent/runner/alloc_runner.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/agent/runner/lifecycle.h"
#include "jaco/agent/runner/task_spec.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/mesh.h"

namespace jaco::agent {
namespace {

// How long a poststop task waits for the inputs of its templates. The
// allocation's replacement waits for that task.
constexpr Duration kPoststopInputTimeout = Seconds(60);
constexpr Duration kVolumeWaitPause = Milliseconds(250);

bool Runs(const TaskRecord& task) {
  return task.state().phase() == jobs::TASK_PHASE_RUNNING;
}

bool HasStarted(const TaskRecord& task) {
  return task.state().start_unix_ms() != 0;
}

bool HasBegun(const TaskRecord& task) { return task.begun(); }

bool HasFailed(const TaskRecord& task) { return task.state().failed(); }

// Clamps an interval to [0, max], because the wall clock may have been changed
// since its start was recorded.
Duration Within(int64_t ms, Duration max) {
  return Milliseconds(std::clamp<int64_t>(ms, 0, max.milliseconds()));
}

}  // namespace

int64_t AllocRunner::WallMs() const {
  return absl::ToUnixMillis(context_.outside.clock->WallNow());
}

TaskStateTracker AllocRunner::TrackerFor(int task) {
  Change();
  return TaskStateTracker(record_.mutable_tasks(task), WallMs());
}

ProcessId AllocRunner::IdOf(int task) const {
  return {assignment().id(), group().tasks(task).name(),
          record_.tasks(task).attempt()};
}

bool AllocRunner::IsRunning(int task) const {
  return Runs(record_.tasks(task));
}

bool AllocRunner::IsDead(int task) const {
  return record_.tasks(task).state().phase() == jobs::TASK_PHASE_DEAD;
}

Duration AllocRunner::stop_after() const {
  return Nanoseconds(group().stop_on_client_after_ns());
}

// ---- Updates from the servers.

void AllocRunner::Restore(AllocationRecord record) {
  record_ = std::move(record);
  tasks_.resize(record_.tasks_size());
  recorded_ = true;
  stopping_since_ = Now();
  for (int i = 0; i < record_.tasks_size(); ++i) {
    const TaskRecord& task = record_.tasks(i);
    const Duration interval =
        Nanoseconds(group().tasks(i).restart().interval_ns());
    tasks_[i].due =
        Now() + Within(task.start_at_unix_ms() - WallMs(), interval);
    tasks_[i].running_since =
        Now() -
        Within(WallMs() - task.state().start_unix_ms(), jobs::kDurationMax);
    if (task.begun()) context_.outside.processes->Attach(IdOf(i), Follow(i));
    if (task.begun() && task.restart_asked()) ScheduleRestart(i);
  }
  TakeAssignment();
  for (size_t i = 0; i < watches_.size(); ++i) {
    const int64_t since_ms = record_.checks(static_cast<int>(i)).unix_ms();
    watches_[i].passing_since =
        Now() - Within(WallMs() - since_ms, jobs::kDurationMax);
  }
  Step();
}

// An in-place update only changes parts of the job that no running process
// depends on.
void AllocRunner::Assign(jobs::Assignment assignment) {
  if (tasks_.empty()) {
    Begin(std::move(assignment));
  } else if (assignment.mark() != record_.assignment().mark()) {
    if (assignment.job().groups(0).tasks_size() != record_.tasks_size()) {
      *assignment.mutable_job() = record_.assignment().job();
    }
    *record_.mutable_assignment() = std::move(assignment);
    ++wanted_save_;
  }
  TakeAssignment();
  Step();
}

void AllocRunner::TakeAssignment() {
  if (!setup_.has_value()) {
    setup_.emplace(context_, record_, static_cast<Listener&>(*this));
    for (int i = 0; i < record_.tasks_size(); ++i) {
      if (!IsDead(i)) MakeRenderer(i);
    }
  }
  ListChecks();
  if (version_ == assignment().version_index()) return;
  version_ = assignment().version_index();
  version_since_ = Now();
  overdue_ = false;
}

// Initializes a new allocation. If the servers say that it has already run but
// the agent has no record of it, it may have had side effects. It is then
// marked as lost instead of being run again.
void AllocRunner::Begin(jobs::Assignment assignment) {
  *record_.mutable_assignment() = std::move(assignment);
  record_.set_lost(record_.assignment().has_run());
  tasks_.resize(group().tasks_size());
  for (int i = 0; i < group().tasks_size(); ++i) {
    tasks_[i].due = Now();
    record_.add_tasks()->mutable_state()->set_name(group().tasks(i).name());
    if (record_.lost()) {
      TrackerFor(i).Note("Failed Restoring Task",
                         "The agent has no record of it");
    } else {
      TrackerFor(i).Note("Received", "Task received by client");
    }
  }
}

// The lease starts when the poll was sent, which is no later than when the
// servers received it.
void AllocRunner::Confirm(Instant asked) {
  const bool leased = stop_after() > Duration();
  if (confirmed_ && !leased) return;
  confirmed_ = true;
  lease_ = asked + stop_after();
  for (int i = 0; leased && i < record_.tasks_size(); ++i) {
    if (tasks_[i].followed) context_.outside.processes->Renew(IdOf(i), lease_);
  }
  Step();
}

void AllocRunner::Abandon() {
  if (std::exchange(abandoned_, true)) return;
  Step();
}

// ---- Tasks.

void AllocRunner::Step() {
  FollowAddresses();
  FollowRestartOfAll();
  Instant next = StepTasks();
  if (!record_.stopping()) next = std::min(next, StepChecks());
  next = std::min(next, StepHealth());
  Save();
  env::EventLoop& loop = *context_.outside.loop;
  loop.Cancel(std::exchange(timer_, 0));
  if (next == Instant::Never()) return;
  timer_ = loop.After(next - Now(), [this] { Step(); });
}

// A task that dies may let others start or stop, so the pass is then repeated.
Instant AllocRunner::StepTasks() {
  for (;;) {
    if (!record_.stopping() && !AreAllDead(record_) && MustStop()) {
      record_.set_stopping(true);
      stopping_since_ = Now();
      ++wanted_save_;
    }
    ReleaseDeadTasks();
    Instant next = Instant::Never();
    bool has_died = false;
    for (int i = 0; i < record_.tasks_size(); ++i) {
      if (IsDead(i)) continue;
      next = std::min(next, IsStopping(i) ? StopTask(i) : StepTask(i));
      if (!IsDead(i)) continue;
      setup_->Release(i);
      has_died = true;
    }
    if (!has_died) return next;
  }
}

// Returns true if there is no lease or enough of it remains to start a task. A
// nearly expired lease would stop the task before the next response.
bool AllocRunner::HasLease() const {
  return stop_after() == Duration() || lease_ - Now() > stop_after() / 2;
}

// The Step functions, BeginAttempt and StopTask return when they next need to
// run.
Instant AllocRunner::StepProcess(int task) {
  Live& live = tasks_[task];
  const Instant next = StepTemplates(task);
  if (!live.restart_at.has_value()) return next;
  if (Now() < *live.restart_at) return *live.restart_at;
  if (!confirmed_) return Instant::Never();
  live.restart_at.reset();
  // Do not stop a task for a template change if it could not start again.
  if (!live.unhealthy && !record_.tasks(task).restart_asked() &&
      !Render(task, /*starts=*/true)) {
    JACO_RARE("agent: a template restart is called off");
    live.restarts = false;
    live.outdated = true;
    changed_();
    return Now();
  }
  context_.outside.processes->Stop(IdOf(task),
                                   StopPolicyOf(group().tasks(task)));
  return Instant::Never();
}

Instant AllocRunner::BeginAttempt(int task) {
  Live& live = tasks_[task];
  if (Now() < live.due) return live.due;
  if (AwaitsVolume()) return Now() + kVolumeWaitPause;
  // Files without a record would never be deleted.
  if (readdressing_ || record_.restarts_all() || !IsTurnOf(task) ||
      (!recorded_ && setup_->WritesFiles()) || !setup_->Prepare(task)) {
    return Instant::Never();
  }
  std::optional<RenderedTask> rendered = Render(task, /*starts=*/true);
  if (!rendered.has_value()) return AwaitInputs(task);
  live.give_up_at.reset();
  ClearTemplateError(task);
  TaskRecord& record = *record_.mutable_tasks(task);
  ChooseCheckVariables(task, *rendered);
  record.clear_rendered();
  for (const TaskOutput& output : rendered->outputs) {
    record.add_rendered(output.Hash());
  }
  auto spec = SpecOf(setup_->ContextOf(task), setup_->ResourcesOf(task),
                     *std::move(rendered));
  if (!spec.ok()) {
    TrackerFor(task).Fail("Setup Failure", spec.status().message());
    return Instant::Never();
  }
  live.spec = *std::move(spec);
  record.set_attempt(record.attempt() + 1);
  if (live.spec->network_namespace.empty() &&
      std::none_of(record_.tasks().begin(), record_.tasks().end(), HasBegun)) {
    ports_.Start(*context_.outside.processes, IdOf(task),
                 setup_->ContextOf(task), [this] { Step(); });
  }
  record.set_begun(true);
  live.save = ++wanted_save_;
  return Instant::Never();
}

Instant AllocRunner::AwaitInputs(int task) {
  if (IsDead(task) || !IsPoststop(group().tasks(task))) return Instant::Never();
  std::optional<Instant>& give_up_at = tasks_[task].give_up_at;
  give_up_at = give_up_at.value_or(Now() + kPoststopInputTimeout);
  if (Now() < *give_up_at) return *give_up_at;
  TrackerFor(task).Fail(
      "Template", absl::StrCat("Template failed: data is still missing after ",
                               DurationText(kPoststopInputTimeout)));
  return Instant::Never();
}

Instant AllocRunner::StepTask(int task) {
  Live& live = tasks_[task];
  if (live.followed) return StepProcess(task);
  if (!confirmed_ || !HasLease()) return Instant::Never();
  if (!record_.tasks(task).begun()) return BeginAttempt(task);
  if (done_save_ < live.save || ports_.is_running()) return Instant::Never();
  ProcessSpec spec = *std::exchange(live.spec, std::nullopt);
  if (stop_after() > Duration()) spec.lease = lease_;
  context_.outside.processes->Start(IdOf(task), std::move(spec), Follow(task));
  return Instant::Never();
}

Duration AllocRunner::DelayOf(int task) const {
  return Nanoseconds(group().shutdown_delay_ns() +
                     group().tasks(task).shutdown_delay_ns());
}

void AllocRunner::StopForRestart(int task, absl::string_view why) {
  TrackerFor(task).Note("Restart Signaled", why);
  ScheduleRestart(task);
}

void AllocRunner::ScheduleRestart(int task) {
  Live& live = tasks_[task];
  if (std::exchange(live.restarts, true)) return;
  const bool waits = !live.unhealthy &&
                     (!group().services().empty() || jobs::UsesMesh(group()));
  live.restart_at = Now() + (waits ? DelayOf(task) : Duration());
}

// An abandoned or lost allocation already has a replacement, so it skips the
// shutdown delay.
Instant AllocRunner::StopTask(int task) {
  Live& live = tasks_[task];
  if (!live.followed) {
    TrackerFor(task).Die();
    return Instant::Never();
  }
  if (live.stop_sent) return Instant::Never();
  const jobs::Task& wanted = group().tasks(task);
  const Instant due = stopping_since_ + DelayOf(task);
  if (Now() < due && !abandoned_ && !record_.lost()) return due;
  if (IsSidecar(wanted) && !IsWorkDone()) return Instant::Never();
  const StopPolicy policy = StopPolicyOf(wanted);
  if (!HasFailed(record_.tasks(task)) &&
      std::any_of(record_.tasks().begin(), record_.tasks().end(), HasFailed)) {
    TrackerFor(task).Note("Sibling Task Failed", "Another task has failed");
  }
  TrackerFor(task).Note(
      "Killing",
      absl::StrCat(
          "Sent ", policy.signal.empty() ? "the stop signal" : policy.signal,
          ". Waiting ", DurationText(policy.timeout), " before force killing"));
  live.stop_sent = true;
  context_.outside.processes->Stop(IdOf(task), policy);
  return Instant::Never();
}

Instant AllocRunner::StepHealth() {
  Instant since =
      assignment().ignores_checks() ? SteadySince() : PassingSince();
  if (since != Instant::Never()) {
    since = since + Nanoseconds(assignment().min_healthy_time_ns());
  }
  const bool healthy = since <= Now();
  if (std::exchange(healthy_, healthy) != healthy) changed_();
  const Duration timeout = Nanoseconds(assignment().healthy_deadline_ns());
  const bool on_trial =
      timeout != Duration() && record_.healthy_version() != version_;
  if (healthy && on_trial) {
    record_.set_healthy_version(version_);
    ++wanted_save_;
  }
  if (healthy) return Instant::Never();
  if (!on_trial || overdue_ || IsOver()) return since;
  if (Now() < version_since_ + timeout)
    return std::min(since, version_since_ + timeout);
  JACO_RARE("agent: the healthy deadline passes");
  overdue_ = true;
  TrackerFor(0).Note("Alloc Unhealthy",
                     absl::StrCat("Not healthy within healthy_deadline of ",
                                  DurationText(timeout)));
  return since;
}

Processes::Observer AllocRunner::Follow(int task) {
  tasks_[task].followed = true;
  tasks_[task].stop_sent = false;
  return {.running =
              [this, task] {
                tasks_[task].has_run = true;
                if (!IsRunning(task)) {
                  TrackerFor(task).OnRunning();
                  tasks_[task].running_since = Now();
                  PassInitially(task);
                }
                Step();
              },
          .ended = [this, task](const ProcessEnd& end) { OnEnded(task, end); }};
}

void AllocRunner::OnEnded(int task, const ProcessEnd& end) {
  Live& live = tasks_[task];
  live.followed = live.restarts = false;
  record_.mutable_tasks(task)->clear_restart_asked();
  live.renew_at.reset();
  live.recycle_at.reset();
  live.restart_at.reset();
  live.render_at.reset();
  live.waits.clear();
  live.has_run |= end.kind == ProcessEnd::Kind::kExited;
  ResetChecks(task);
  const jobs::Task& spec = group().tasks(task);
  if (end.kind == ProcessEnd::Kind::kLeaseOver && !IsStopping(task)) {
    JACO_RARE("agent: stop_on_client_after stops a task");
    record_.set_lost(true);
  }
  const std::optional<Duration> delay = TrackerFor(task).OnEnd(
      end, RestartPolicyOf(task),
      {.is_batch = IsMain(spec) ? MayComplete() : IsEphemeral(spec),
       .stopping = IsStopping(task),
       .unhealthy = std::exchange(live.unhealthy, false),
       .port_conflict = ports_.conflict()},
      context_.prng);
  live.due = Now() + delay.value_or(Duration());
  if (delay.has_value() && spec.renders_on_restart()) {
    record_.mutable_tasks(task)->clear_secrets();
    setup_->ForgetSources(task);
    MakeRenderer(task);
  }
  Step();
}

// ---- Saving the record.

void AllocRunner::Change() {
  ++wanted_save_;
  changed_();
}

void AllocRunner::Save() {
  if (saving_ || done_save_ == wanted_save_) return;
  saving_ = true;
  context_.files.Save(record_,
                      [this, alive = std::weak_ptr(alive_),
                       save = wanted_save_](const absl::Status& status) {
                        if (!alive.expired()) OnSaved(save, status);
                      });
}

void AllocRunner::SaveAgain() {
  if (!unsaved_ || saving_) return;
  ++wanted_save_;
  Save();
}

// If the save failed, fails the tasks that were waiting for it. A process
// without a record could not be found after an agent restart, and another node
// may have a working disk.
void AllocRunner::OnSaved(uint64_t save, const absl::Status& status) {
  saving_ = false;
  recorded_ = true;
  const uint64_t before = std::exchange(done_save_, save);
  const bool was_unsaved = std::exchange(unsaved_, !status.ok());
  if (!status.ok()) {
    if (!was_unsaved) {
      context_.outside.logger->Write(
          LogLevel::kError, "agent",
          absl::StrCat(status.message(),
                       "; this node accepts no new tasks until it can write to "
                       "its disk"));
    }
    for (int i = 0; i < record_.tasks_size(); ++i) {
      const Live& live = tasks_[i];
      if (!record_.tasks(i).begun() || live.save <= before ||
          live.save > save) {
        continue;
      }
      JACO_RARE("agent: a failed save fails a task");
      TrackerFor(i).Fail("Setup Failure", status.message());
    }
  }
  Step();
}

// ---- Queries.

bool AllocRunner::IsOver() const {
  return AreAllDead(record_) && setup_->IsIdle();
}

int64_t AllocRunner::ended_unix_ms() const {
  int64_t last = 0;
  for (const TaskRecord& task : record_.tasks()) {
    last = std::max(last, task.state().finish_unix_ms());
  }
  return last;
}

// The report has a terminal status only once all processes have exited.
jobs::Report AllocRunner::MakeReport() const {
  const auto& tasks = record_.tasks();
  jobs::Report report;
  report.set_id(assignment().id());
  report.set_healthy(healthy_);
  *report.mutable_checks() = record_.checks();
  if (overdue_) report.set_overdue_version(version_);
  const bool succeeded = HasSucceeded();
  for (int i = 0; i < tasks.size(); ++i) {
    jobs::TaskState& state = *report.add_tasks() = tasks[i].state();
    if (tasks_[i].restarts) state.set_phase(jobs::TASK_PHASE_PENDING);
  }
  if (!IsOver()) {
    // Releasing the networks does not make the allocation pending again.
    const bool runs = std::any_of(tasks.begin(), tasks.end(),
                                  AreAllDead(record_) ? HasStarted : Runs);
    if (runs) report.set_status(jobs::CLIENT_STATUS_RUNNING);
  } else if (std::any_of(tasks.begin(), tasks.end(), HasFailed)) {
    report.set_status(jobs::CLIENT_STATUS_FAILED);
  } else if (record_.lost() && !succeeded) {
    report.set_status(jobs::CLIENT_STATUS_LOST);
  } else {
    report.set_status(jobs::CLIENT_STATUS_COMPLETE);
    report.set_succeeded(succeeded);
  }
  return report;
}

}  // namespace jaco::agent
