// Keeps the templates of an allocation's tasks up to date. The record stores
// what each process was given, so that restarting the agent neither repeats nor
// misses a change.

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/runner/alloc_runner.h"
#include "jaco/base/hash.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {
namespace {

// The delay before retrying a failed file write.
constexpr Duration kWritePause = Seconds(5);
constexpr uint32_t kWavesMax = 4;
// The assumed maximum clock skew between nodes.
constexpr Duration kWaveMargin = Seconds(1);

// Returns true and clears `time` if it is due.
bool TakeIfDue(std::optional<Instant>& time, Instant now) {
  if (!time.has_value() || now < *time) return false;
  time.reset();
  return true;
}

}  // namespace

jobs::InputNames AllocRunner::WantedInputs() const {
  jobs::InputNames names;
  for (int i = 0; i < record_.tasks_size(); ++i) {
    if (IsDead(i) || IsStopping(i)) continue;
    names.insert(tasks_[i].inputs.begin(), tasks_[i].inputs.end());
  }
  return names;
}

void AllocRunner::OnInputs() {
  for (Live& live : tasks_) live.outdated = true;
  Step();
}

void AllocRunner::MakeRenderer(int task) {
  Live& live = tasks_[task];
  live.renderer = std::make_unique<TaskRenderer>(
      context_.inputs, std::make_unique<TaskSecrets>(
                           context_.outside, context_.inputs, assignment(),
                           task, record_.tasks(task).secrets(), [this, task] {
                             StoreSecrets(task);
                             tasks_[task].outdated = true;
                             Step();
                           }));
  live.inputs = live.renderer->secrets().WantedInputs();
}

void AllocRunner::StoreSecrets(int task) {
  const std::string& sealed = tasks_[task].renderer->secrets().sealed_state();
  if (sealed == record_.tasks(task).secrets()) return;
  record_.mutable_tasks(task)->set_secrets(sealed);
  ++wanted_save_;
}

std::optional<RenderedTask> AllocRunner::Render(int task, bool starts) {
  Live& live = tasks_[task];
  live.outdated = !setup_->ReadSources(task);
  if (live.outdated) return std::nullopt;
  absl::StatusOr<RenderedTask> rendered = live.renderer->Render(
      setup_->ContextOf(task), setup_->SourcesOf(task), starts);
  if (jobs::InputNames wanted = live.renderer->secrets().WantedInputs();
      wanted != live.inputs) {
    live.inputs = std::move(wanted);
    context_.agent.OnInputsWanted();
  }
  if (rendered.ok()) return *std::move(rendered);
  const absl::Status& error = rendered.status();
  if (absl::IsFailedPrecondition(error)) return std::nullopt;
  if (live.followed || absl::IsUnavailable(error)) {
    RecordTemplateError(task, error);
  } else {
    TrackerFor(task).Fail("Template",
                          absl::StrCat("Template failed: ", error.message()));
  }
  return std::nullopt;
}

void AllocRunner::RecordTemplateError(int task, const absl::Status& error) {
  const std::string complaint = EventText(absl::StrCat(
      absl::IsUnavailable(error) ? "Missing: " : "Template failed: ",
      error.message()));
  if (complaint == record_.tasks(task).complaint()) return;
  TrackerFor(task).Note("Template", complaint);
  record_.mutable_tasks(task)->set_complaint(complaint);
}

void AllocRunner::ClearTemplateError(int task) {
  if (record_.tasks(task).complaint().empty()) return;
  record_.mutable_tasks(task)->clear_complaint();
  TrackerFor(task).Note("Template", "Its templates are complete");
}

// A running task keeps its current files while a template fails or a key is
// missing.
Instant AllocRunner::StepTemplates(int task) {
  Live& live = tasks_[task];
  if (!IsRunning(task) || live.restarts || live.writing) {
    return Instant::Never();
  }
  live.outdated |= TakeIfDue(live.render_at, Now());
  const bool renews = TakeIfDue(live.renew_at, Now());
  const bool recycles = TakeIfDue(live.recycle_at, Now());
  if (live.outdated || renews || recycles)
    FollowChanges(task, renews, recycles);
  return std::min({live.renew_at.value_or(Instant::Never()),
                   live.recycle_at.value_or(Instant::Never()),
                   live.render_at.value_or(Instant::Never())});
}

// Leaves out the templates whose `wait` has not ended.
AllocRunner::Changes AllocRunner::ChangesOf(
    int task, const std::vector<TaskOutput>& outputs) {
  Live& live = tasks_[task];
  const auto& rendered = record_.tasks(task).rendered();
  Changes changes;
  for (int i = 0; i < static_cast<int>(outputs.size()); ++i) {
    const jobs::Template& one = outputs[i].options;
    const uint64_t before = i < rendered.size() ? rendered[i] : 0;
    const uint64_t hash = outputs[i].Hash();
    if (one.once() || hash == before) {
      live.waits.erase(i);
    } else if (const Instant due = live.waits[i].DueAt(one, hash, Now());
               Now() < due) {
      live.render_at = std::min(live.render_at.value_or(due), due);
    } else if (one.change_mode() == jobs::CHANGE_MODE_RESTART) {
      changes.needs_restart = true;
      changes.restart_splay_ns =
          std::max(changes.restart_splay_ns, one.splay_ns());
      changes.hashes.first += before;
      changes.hashes.second += hash;
    } else {
      changes.rewritten.push_back(i);
      if (one.change_mode() == jobs::CHANGE_MODE_NOOP) continue;
      changes.signal_splay_ns =
          std::max(changes.signal_splay_ns, one.splay_ns());
    }
  }
  return changes;
}

// Only a group that both provides and watches services can be part of a loop.
Duration AllocRunner::DampingOf(int task, const Changes& changes) {
  Live& live = tasks_[task];
  if (group().services().empty() ||
      absl::c_none_of(live.inputs, [](const jobs::InputName& name) {
        return name.first == jobs::Input::KIND_SERVICE;
      })) {
    return {};
  }
  const Duration delay = live.damper.DelayFor(
      changes.hashes, Now() - live.running_since, context_.prng);
  if (delay == Duration()) return delay;
  TrackerFor(task).Note(
      "Template",
      absl::StrCat("The same change keeps recurring; restarting in ",
                   DurationText(delay), " unless it is undone"));
  return delay;
}

// Starts the splay delay for changed templates, or acts on the changes if the
// delay has passed. Files that need no restart are rewritten without waiting
// for a pending restart.
void AllocRunner::FollowChanges(int task, bool renews, bool recycles) {
  Live& live = tasks_[task];
  const std::optional<RenderedTask> rendered = Render(task, /*starts=*/false);
  if (!rendered.has_value()) return;
  if (!live.check_variables.has_value()) KeepCheckVariables(task, *rendered);
  if (live.inputs.empty()) return;
  const Changes changes = ChangesOf(task, rendered->outputs);
  if (live.damper.CancelUnless(changes.hashes)) live.recycle_at.reset();
  if (changes.rewritten.empty() && !changes.needs_restart) {
    return ClearTemplateError(task);
  }
  const auto drawn = [this](int64_t splay_ns) {
    return Now() + context_.prng.Between(Duration(), Nanoseconds(splay_ns));
  };
  if (changes.needs_restart && recycles && Render(task, /*starts=*/true)) {
    live.damper.OnRestart(changes.hashes);
    return StopForRestart(task,
                          "Template with change_mode restart re-rendered");
  }
  if (changes.needs_restart && !recycles && !live.recycle_at.has_value()) {
    const Duration damping = DampingOf(task, changes);
    live.recycle_at =
        drawn(changes.restart_splay_ns) + damping + WaitForWave(damping);
  }
  if (changes.rewritten.empty()) return;
  if (renews) return Renew(task, rendered->outputs, changes.rewritten);
  if (!live.renew_at.has_value())
    live.renew_at = drawn(changes.signal_splay_ns);
}

// Returns the delay until this allocation's turn to restart. Allocations leave
// the service catalog before they restart, so restarting together would cause
// an outage. Turns are based on the wall clock, so nodes agree on them no
// matter when they learn of a change. The delay begins `after` from now.
Duration AllocRunner::WaitForWave(Duration after) const {
  Duration delay;
  int64_t splay_ns = 0;
  for (int i = 0; i < group().tasks_size(); ++i) {
    delay = std::max(delay, DelayOf(i));
    for (const jobs::Template& one : group().tasks(i).templates()) {
      if (one.change_mode() != jobs::CHANGE_MODE_RESTART) continue;
      splay_ns = std::max(splay_ns, one.splay_ns());
    }
  }
  const bool everywhere = jobs::IsOnEveryHost(assignment().job(), group());
  const uint32_t waves =
      everywhere ? kWavesMax : std::min(group().count(), kWavesMax);
  if (waves < 2 || group().services().empty() || delay == Duration()) {
    return {};
  }
  JACO_RARE("agent: a template restart waits for its wave");
  const uint64_t number =
      everywhere ? Murmur3(assignment().id(), {0, 0}).low : assignment().slot();
  const Duration length =
      kWaveMargin + delay +
      Nanoseconds(splay_ns + group().update().min_healthy_time_ns());
  const int64_t length_ms = std::min(length, jobs::kDurationMax).milliseconds();
  const int64_t round_ms = length_ms * waves;
  const int64_t start_ms = length_ms * static_cast<int64_t>(number % waves);
  const int64_t from_ms = WallMs() + after.milliseconds();
  return Milliseconds((start_ms - from_ms % round_ms + round_ms) % round_ms);
}

void AllocRunner::Renew(int task, const std::vector<TaskOutput>& outputs,
                        const std::vector<int>& changed) {
  std::set<std::string> signals;
  std::vector<jobs::ChangeScript> scripts;
  std::vector<TaskFile> written;
  auto hashes = record_.tasks(task).rendered();
  hashes.Resize(static_cast<int>(outputs.size()), 0);
  for (const int i : changed) {
    const jobs::Template& one = outputs[i].options;
    if (one.change_mode() == jobs::CHANGE_MODE_SIGNAL)
      signals.insert(one.change_signal());
    if (one.change_mode() == jobs::CHANGE_MODE_SCRIPT)
      scripts.push_back(one.change_script());
    if (!outputs[i].file.path.empty()) written.push_back(outputs[i].file);
    hashes[i] = outputs[i].Hash();
    tasks_[task].waits.erase(i);
  }
  tasks_[task].writing = true;
  context_.outside.processes->Write(
      IdOf(task), std::move(written),
      [this, alive = std::weak_ptr(alive_), task, id = IdOf(task),
       hashes = std::move(hashes), scripts = std::move(scripts),
       signals = std::move(signals)](const absl::Status& status) {
        if (alive.expired()) return;
        Live& live = tasks_[task];
        live.writing = false;
        if (id != IdOf(task) || !live.followed || IsStopping(task))
          return Step();
        if (!status.ok()) {
          RecordTemplateError(task, absl::InternalError(status.message()));
          live.renew_at = Now() + kWritePause;
          return Step();
        }
        for (const std::string& signal : signals) {
          TrackerFor(task).Note(
              "Signaling", absl::StrCat("Template re-rendered; sent ", signal));
          context_.outside.processes->Signal(id, signal);
        }
        for (const auto& script : scripts) RunChangeScript(task, script);
        ClearTemplateError(task);
        *record_.mutable_tasks(task)->mutable_rendered() = hashes;
        ++wanted_save_;
        Step();
      });
}

// Events leave out the script's output, which may contain secrets.
void AllocRunner::RunChangeScript(int task, const jobs::ChangeScript& script) {
  context_.outside.processes->Ask(
      IdOf(task), ProbeOf(setup_->ContextOf(task), script),
      [this, alive = std::weak_ptr(alive_), task, id = IdOf(task),
       script](const ProbeResult& result) {
        if (alive.expired() || id != IdOf(task) || !tasks_[task].followed ||
            tasks_[task].restarts || IsStopping(task)) {
          return;
        }
        jobs::TaskEvent& event = TrackerFor(task).Note(
            result.passed ? "Task hook message" : "Task hook failed",
            absl::StrCat(
                "Template re-rendered; the script ", script.command(),
                result.passed ? " succeeded" : " failed or timed out"));
        if (!result.passed && script.fail_on_error()) {
          event.set_fails_task(true);
          record_.mutable_tasks(task)->mutable_state()->set_failed(true);
        }
        Step();
      });
}

}  // namespace jaco::agent
