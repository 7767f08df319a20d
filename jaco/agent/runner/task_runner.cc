#include "jaco/agent/runner/task_runner.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/runner/lifecycle.h"
#include "jaco/agent/runner/task_spec.h"
#include "jaco/base/check.h"
#include "jaco/base/rare.h"

namespace jaco::agent {
namespace {

// How long a poststop task waits for the inputs of its templates. The
// allocation's replacement waits for that task.
constexpr Duration kPoststopInputTimeout = Seconds(60);

}  // namespace

bool IsValidTransition(TaskRunState from, TaskRunState to) {
  using enum TaskRunState;
  const bool exits = to == kPending || to == kDead;
  switch (from) {
    case kPending:
      return to == kPrepared || to == kDead;
    case kPrepared:
      return to == kStarting || to == kDead;
    case kStarting:
      return exits || to == kRunning || to == kDraining || to == kStopping;
    case kRunning:
      return exits || to == kDraining || to == kStopping;
    case kDraining:
      return exits || to == kRunning || to == kRestarting || to == kStopping;
    case kRestarting:
      return exits || to == kStopping;
    case kStopping:
      return exits;
    case kDead:
      return to == kPending;
  }
  return false;
}

TaskRunner::TaskRunner(AllocState& alloc, AllocSetup& setup, PortCheck& ports,
                       int index, Hooks& hooks)
    : alloc_(alloc),
      setup_(setup),
      ports_(ports),
      index_(index),
      record_(*alloc.record().mutable_tasks(index)),
      hooks_(hooks),
      templates_(alloc, setup, index, *this),
      start_at_(alloc.Now()) {
  if (record_.state().phase() != jobs::TASK_PHASE_DEAD) templates_.Open();
}

// Every combination of the record's fields must lead to a valid state.
void TaskRunner::Restore() {
  JACO_CHECK(state_ == TaskRunState::kPending);
  // The wall clock may have been changed since the record was written.
  const Duration interval = Nanoseconds(config().restart().interval_ns());
  start_at_ = alloc_.Now() + Milliseconds(std::clamp<int64_t>(
                                 record_.start_at_unix_ms() - alloc_.WallMs(),
                                 0, interval.milliseconds()));
  running_since_ = alloc_.PastInstant(record_.state().start_unix_ms());
  if (record_.state().phase() == jobs::TASK_PHASE_DEAD) {
    record_.clear_begun();
    state_ = TaskRunState::kDead;
  } else if (record_.begun()) {
    state_ = is_running() ? TaskRunState::kRunning : TaskRunState::kStarting;
    alloc_.processes().Attach(alloc_.IdOf(index_), MakeObserver());
    if (record_.restart_asked()) ScheduleRestart(RestartCause::kRequest);
  }
  CheckInvariants();
}

bool TaskRunner::has_process() const {
  return state_ != TaskRunState::kPending &&
         state_ != TaskRunState::kPrepared && !is_dead();
}

void TaskRunner::TransitionTo(TaskRunState next) {
  JACO_CHECK_MSG(IsValidTransition(state_, next), "task ", config().name(),
                 " cannot go from state ", static_cast<int>(state_), " to ",
                 static_cast<int>(next));
  if (state_ == TaskRunState::kPrepared) attempt_.reset();
  state_ = next;
  CheckInvariants();
}

void TaskRunner::CheckInvariants() const {
  using enum TaskRunState;
  JACO_CHECK(is_dead() == (record_.state().phase() == jobs::TASK_PHASE_DEAD));
  JACO_CHECK(record_.begun() == (state_ == kPrepared || has_process()));
  JACO_CHECK(attempt_.has_value() == (state_ == kPrepared));
  JACO_CHECK(state_ != kRunning || is_running());
  JACO_CHECK(state_ == kStopping ||
             is_restarting() == (state_ == kDraining || state_ == kRestarting));
}

Instant TaskRunner::Step() {
  CheckInvariants();
  if (is_dead() || state_ == TaskRunState::kStopping) return Instant::Never();
  if (alloc_.IsStopping(index_)) return Stop();
  if (has_process()) {
    // The templates may begin a restart.
    const Instant next =
        state_ == TaskRunState::kRunning ? templates_.Step() : Instant::Never();
    return state_ == TaskRunState::kDraining ? Drain() : next;
  }
  if (!alloc_.is_confirmed() || !alloc_.HasLease()) return Instant::Never();
  if (state_ == TaskRunState::kPending) return Prepare();
  if (!alloc_.AwaitsSave(attempt_->change) && !ports_.is_running()) Start();
  return Instant::Never();
}

// ---- Starting.

Instant TaskRunner::Prepare() {
  if (alloc_.Now() < start_at_) return start_at_;
  if (const auto until = hooks_.BlockedUntil(index_)) return *until;
  // Files without a record would never be deleted.
  if (alloc_.AwaitsFirstSave() && setup_.WritesFiles()) return Instant::Never();
  if (!setup_.Prepare(index_)) return Instant::Never();
  auto rendered = templates_.Render(/*starts=*/true);
  if (TemplateRunner::IsPermanent(rendered.status())) {
    Fail("Template",
         absl::StrCat("Template failed: ", rendered.status().message()));
    return Instant::Never();
  }
  if (!rendered.ok()) return AwaitInputs();
  give_up_at_.reset();
  auto spec =
      SpecOf(setup_.ContextOf(index_), setup_.ResourcesOf(index_), *rendered);
  if (!spec.ok()) {
    Fail("Setup Failure", spec.status().message());
    return Instant::Never();
  }
  const std::optional<absl::Status> image =
      image_.Poll(alloc_, config(), *spec);
  if (!image.has_value()) return Instant::Never();
  if (!image->ok()) {
    OnSetupFailed("Driver Failure", *image);
    return start_at_;
  }
  templates_.OnAttempt(*rendered, hooks_.CheckVariablesOf(index_));
  record_.set_attempt(record_.attempt() + 1);
  if (spec->network_namespace.empty() &&
      absl::c_none_of(alloc_.record().tasks(),
                      [](const TaskRecord& one) { return one.begun(); })) {
    ports_.Start(alloc_.processes(), alloc_.IdOf(index_),
                 setup_.ContextOf(index_), [this] { alloc_.Step(); });
  }
  record_.set_begun(true);
  attempt_ = Attempt{*std::move(spec), alloc_.MarkDirty()};
  TransitionTo(TaskRunState::kPrepared);
  return Instant::Never();
}

Instant TaskRunner::AwaitInputs() {
  if (!IsPoststop(config())) return Instant::Never();
  give_up_at_ = give_up_at_.value_or(alloc_.Now() + kPoststopInputTimeout);
  if (alloc_.Now() < *give_up_at_) return *give_up_at_;
  Fail("Template", absl::StrCat("Template failed: data is still missing after ",
                                DurationText(kPoststopInputTimeout)));
  return Instant::Never();
}

void TaskRunner::Start() {
  ProcessSpec spec = std::move(attempt_->spec);
  if (alloc_.stop_after() > Duration()) spec.lease = alloc_.lease();
  TransitionTo(TaskRunState::kStarting);
  alloc_.processes().Start(alloc_.IdOf(index_), std::move(spec),
                           MakeObserver());
}

void TaskRunner::OnSetupFailed(absl::string_view type,
                               const absl::Status& error) {
  if (has_process()) return templates_.OnSourceFailed(error);
  if (is_dead()) return;
  JACO_RARE("agent: the setup of a task fails");
  const std::optional<Duration> delay =
      alloc_.TrackerFor(index_).OnSetupFailure(
          type, error, EffectiveRestartPolicy(), alloc_.context().prng);
  start_at_ = alloc_.Now() + delay.value_or(Duration());
  if (!delay.has_value()) TransitionTo(TaskRunState::kDead);
}

// A process without a record could not be found after an agent restart, and
// another node may have a working disk.
void TaskRunner::OnSaveFailed(uint64_t first, uint64_t last,
                              const absl::Status& error) {
  if (!attempt_ || attempt_->change < first || attempt_->change > last) return;
  JACO_RARE("agent: a failed save fails a task");
  Fail("Setup Failure", error.message());
}

// ---- Running.

Processes::Observer TaskRunner::MakeObserver() {
  return {.running = [this] { OnRunning(); },
          .ended = [this](const ProcessEnd& end) { OnExit(end); }};
}

// The task may have been restored as running, or been told to stop already.
void TaskRunner::OnRunning() {
  has_run_ = true;
  if (!is_running()) {
    alloc_.TrackerFor(index_).OnRunning();
    running_since_ = alloc_.Now();
    hooks_.OnTaskStarted(index_);
  }
  if (state_ == TaskRunState::kStarting) TransitionTo(TaskRunState::kRunning);
  alloc_.Step();
}

void TaskRunner::Signal(const std::string& signal) {
  alloc_.TrackerFor(index_).Note(
      "Signaling", absl::StrCat("Task being sent signal ", signal));
  alloc_.processes().Signal(alloc_.IdOf(index_), signal);
}

void TaskRunner::RenewLease() {
  if (has_process())
    alloc_.processes().Renew(alloc_.IdOf(index_), alloc_.lease());
}

// ---- Restarting.

void TaskRunner::Restart(RestartCause cause, absl::string_view why) {
  JACO_CHECK(is_running());
  if (cause == RestartCause::kRequest) record_.set_restart_asked(true);
  alloc_.TrackerFor(index_).Note("Restart Signaled", why);
  ScheduleRestart(cause);
}

void TaskRunner::RestartForTemplate() {
  Restart(RestartCause::kTemplate,
          "Template with change_mode restart re-rendered");
}

void TaskRunner::ScheduleRestart(RestartCause cause) {
  if (state_ != TaskRunState::kStarting && state_ != TaskRunState::kRunning)
    return;
  const Duration delay = cause == RestartCause::kCheck
                             ? Duration()
                             : alloc_.ShutdownDelayOf(index_);
  restart_ =
      PlannedRestart{cause, alloc_.Now() + delay,
                     cause == RestartCause::kTemplate ? alloc_.MarkDirty() : 0};
  TransitionTo(TaskRunState::kDraining);
}

// A template change does not stop a task that could not start again, for lack
// of its inputs or of a disk that takes the record of the next attempt.
Instant TaskRunner::Drain() {
  const bool may_cancel =
      restart_->cause == RestartCause::kTemplate && !record_.restart_asked();
  if (may_cancel && alloc_.AwaitsSave(restart_->change))
    return Instant::Never();
  if (may_cancel && alloc_.is_unsaved()) return CancelRestart();
  if (alloc_.Now() < restart_->stop_at) return restart_->stop_at;
  if (!alloc_.is_confirmed()) return Instant::Never();
  if (may_cancel && !templates_.Render(/*starts=*/true).ok())
    return CancelRestart();
  TransitionTo(TaskRunState::kRestarting);
  alloc_.processes().Stop(alloc_.IdOf(index_), StopPolicyOf(config()));
  return Instant::Never();
}

Instant TaskRunner::CancelRestart() {
  JACO_RARE("agent: a template restart is called off");
  restart_.reset();
  TransitionTo(TaskRunState::kRunning);
  templates_.Invalidate();
  alloc_.NotifyChanged();
  return alloc_.Now();
}

// A poststop task that was retried forever would block the replacement.
jobs::RestartPolicy TaskRunner::EffectiveRestartPolicy() const {
  jobs::RestartPolicy policy = config().restart();
  if (IsPoststop(config())) policy.set_waits(false);
  return policy;
}

void TaskRunner::Rerun() {
  JACO_CHECK(is_dead());
  alloc_.TrackerFor(index_).Repeat();
  TransitionTo(TaskRunState::kPending);
  setup_.Reset(index_);
  templates_.Open();
  alloc_.context().agent.OnInputsWanted();
}

// ---- Stopping.

// An abandoned or lost allocation already has a replacement, so it skips the
// shutdown delay.
Instant TaskRunner::Stop() {
  if (!has_process()) {
    alloc_.TrackerFor(index_).Die();
    TransitionTo(TaskRunState::kDead);
    return Instant::Never();
  }
  const Instant due = alloc_.stopping_since() + alloc_.ShutdownDelayOf(index_);
  if (alloc_.Now() < due && !alloc_.is_abandoned() && !alloc_.record().lost())
    return due;
  if (IsSidecar(config()) && !alloc_.IsWorkDone()) return Instant::Never();
  const StopPolicy policy = StopPolicyOf(config());
  if (!record_.state().failed() && alloc_.HasFailedTask()) {
    alloc_.TrackerFor(index_).Note("Sibling Task Failed",
                                   "Another task has failed");
  }
  alloc_.TrackerFor(index_).Note(
      "Killing",
      absl::StrCat(
          "Sent ", policy.signal.empty() ? "the stop signal" : policy.signal,
          ". Waiting ", DurationText(policy.timeout), " before force killing"));
  TransitionTo(TaskRunState::kStopping);
  alloc_.processes().Stop(alloc_.IdOf(index_), policy);
  return Instant::Never();
}

void TaskRunner::OnExit(const ProcessEnd& end) {
  const bool unhealthy = restart_ && restart_->cause == RestartCause::kCheck;
  restart_.reset();
  record_.clear_restart_asked();
  has_run_ |= end.kind == ProcessEnd::Kind::kExited;
  templates_.OnExit();
  hooks_.OnTaskExited(index_);
  if (end.kind == ProcessEnd::Kind::kLeaseOver && !alloc_.IsStopping(index_)) {
    JACO_RARE("agent: stop_on_client_after stops a task");
    alloc_.record().set_lost(true);
  }
  const std::optional<Duration> delay = alloc_.TrackerFor(index_).OnEnd(
      end, EffectiveRestartPolicy(),
      {.is_batch =
           IsMain(config()) ? alloc_.MayComplete() : IsEphemeral(config()),
       .stopping = alloc_.IsStopping(index_),
       .unhealthy = unhealthy,
       .port_conflict = ports_.conflict()},
      alloc_.context().prng);
  start_at_ = alloc_.Now() + delay.value_or(Duration());
  TransitionTo(delay.has_value() ? TaskRunState::kPending
                                 : TaskRunState::kDead);
  if (delay.has_value() && config().renders_on_restart()) {
    templates_.Close();
    setup_.ForgetSources(index_);
    templates_.Open();
  }
  alloc_.Step();
}

void TaskRunner::Fail(absl::string_view type, absl::string_view message) {
  JACO_CHECK(!has_process());
  alloc_.TrackerFor(index_).Fail(type, message);
  TransitionTo(TaskRunState::kDead);
}

void TaskRunner::Release() {
  JACO_CHECK(is_dead());
  templates_.Close();
  setup_.Release(index_);
}

}  // namespace jaco::agent
