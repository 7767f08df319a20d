#include "jaco/agent/runner/template_runner.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/runner/task_spec.h"
#include "jaco/base/check.h"
#include "jaco/base/hash.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {
namespace {

// The delay before retrying a failed file write.
constexpr Duration kWritePause = Seconds(5);
// The delay before a running task's template source is read again.
constexpr Duration kSourceRetryPause = Seconds(30);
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

void TemplateRunner::Open() {
  renderer_ = std::make_unique<TaskRenderer>(
      alloc_.context().inputs,
      std::make_unique<TaskSecrets>(
          alloc_.context().outside, alloc_.context().inputs,
          alloc_.assignment(), index_, record_.secrets(), [this] {
            StoreSecrets();
            outdated_ = true;
            alloc_.Step();
          }));
  inputs_ = renderer_->secrets().WantedInputs();
}

void TemplateRunner::Close() {
  JACO_CHECK(!task_.has_process());
  renderer_.reset();
  record_.clear_secrets();
}

void TemplateRunner::StoreSecrets() {
  const std::string& sealed = renderer_->secrets().sealed_state();
  if (sealed == record_.secrets()) return;
  record_.set_secrets(sealed);
  alloc_.MarkDirty();
}

absl::StatusOr<RenderedTask> TemplateRunner::Render(bool starts) {
  JACO_CHECK(renderer_ != nullptr);
  outdated_ = !setup_.ReadSources(index_);
  if (outdated_) return absl::FailedPreconditionError("template sources");
  absl::StatusOr<RenderedTask> rendered = renderer_->Render(
      setup_.ContextOf(index_), setup_.SourcesOf(index_), starts);
  if (jobs::InputNames wanted = renderer_->secrets().WantedInputs();
      wanted != inputs_) {
    inputs_ = std::move(wanted);
    alloc_.context().agent.OnInputsWanted();
  }
  const absl::Status& status = rendered.status();
  if (absl::IsUnavailable(status) ||
      (task_.has_process() && IsPermanent(status))) {
    RecordError(status);
  }
  return rendered;
}

bool TemplateRunner::IsPermanent(const absl::Status& status) {
  return !status.ok() && !absl::IsFailedPrecondition(status) &&
         !absl::IsUnavailable(status);
}

void TemplateRunner::OnAttempt(const RenderedTask& rendered,
                               const std::set<std::string>& used_by_checks) {
  JACO_CHECK(!rewrite_at_ && !restart_at_ && !render_at_ && waits_.empty());
  ClearError();
  record_.clear_check_variables();
  for (const std::string& name : used_by_checks) {
    if (rendered.from_templates.contains(name))
      record_.add_check_variables(name);
  }
  KeepCheckVariables(rendered);
  record_.clear_rendered();
  for (const TaskOutput& output : rendered.outputs) {
    record_.add_rendered(output.Hash());
  }
}

void TemplateRunner::KeepCheckVariables(const RenderedTask& rendered) {
  jobs::Variables::Values& values = check_variables_.emplace();
  for (const std::string& name : record_.check_variables()) {
    const auto found = rendered.from_templates.find(name);
    if (found != rendered.from_templates.end()) values.insert(*found);
  }
}

void TemplateRunner::OnExit() {
  rewrite_at_.reset();
  restart_at_.reset();
  render_at_.reset();
  waits_.clear();
}

void TemplateRunner::OnSourceFailed(const absl::Status& error) {
  JACO_CHECK(task_.has_process());
  RecordError(absl::InternalError(error.message()));
  outdated_ = false;
  render_at_ = alloc_.Now() + kSourceRetryPause;
}

void TemplateRunner::RecordError(const absl::Status& error) {
  const std::string text = EventText(absl::StrCat(
      absl::IsUnavailable(error) ? "Missing: " : "Template failed: ",
      error.message()));
  if (text == record_.complaint()) return;
  alloc_.TrackerFor(index_).Note("Template", text);
  record_.set_complaint(text);
}

void TemplateRunner::ClearError() {
  if (record_.complaint().empty()) return;
  record_.clear_complaint();
  alloc_.TrackerFor(index_).Note("Template", "Its templates are complete");
}

// A running task keeps its current files while a template fails or a key is
// missing.
Instant TemplateRunner::Step() {
  JACO_CHECK(task_.has_process() && !task_.is_restarting());
  if (writing_) return Instant::Never();
  outdated_ |= TakeIfDue(render_at_, alloc_.Now());
  const bool rewrite_due = TakeIfDue(rewrite_at_, alloc_.Now());
  const bool restart_due = TakeIfDue(restart_at_, alloc_.Now());
  if (outdated_ || rewrite_due || restart_due)
    HandleChanges(rewrite_due, restart_due);
  return std::min({rewrite_at_.value_or(Instant::Never()),
                   restart_at_.value_or(Instant::Never()),
                   render_at_.value_or(Instant::Never())});
}

// Leaves out the templates whose `wait` has not ended.
TemplateRunner::Changes TemplateRunner::ChangesOf(
    const std::vector<TaskOutput>& outputs) {
  const auto& rendered = record_.rendered();
  Changes changes;
  for (int i = 0; i < static_cast<int>(outputs.size()); ++i) {
    const jobs::Template& one = outputs[i].options;
    const uint64_t before = i < rendered.size() ? rendered[i] : 0;
    const uint64_t hash = outputs[i].Hash();
    if (one.once() || hash == before) {
      waits_.erase(i);
    } else if (const Instant due = waits_[i].DueAt(one, hash, alloc_.Now());
               alloc_.Now() < due) {
      render_at_ = std::min(render_at_.value_or(due), due);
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
Duration TemplateRunner::DampingOf(const Changes& changes) {
  if (alloc_.group().services().empty() ||
      absl::c_none_of(inputs_, [](const jobs::InputName& name) {
        return name.first == jobs::Input::KIND_SERVICE;
      })) {
    return {};
  }
  const Duration delay =
      damper_.DelayFor(changes.hashes, alloc_.Now() - task_.running_since(),
                       alloc_.context().prng);
  if (delay == Duration()) return delay;
  alloc_.TrackerFor(index_).Note(
      "Template",
      absl::StrCat("The same change keeps recurring; restarting in ",
                   DurationText(delay), " unless it is undone"));
  return delay;
}

// Starts the splay delay for changed templates, or acts on the changes if the
// delay has passed. Files that need no restart are rewritten without waiting
// for a pending restart.
void TemplateRunner::HandleChanges(bool rewrite_due, bool restart_due) {
  const absl::StatusOr<RenderedTask> rendered = Render(/*starts=*/false);
  if (!rendered.ok()) return;
  if (!check_variables_.has_value()) KeepCheckVariables(*rendered);
  if (inputs_.empty()) return;
  const Changes changes = ChangesOf(rendered->outputs);
  if (damper_.CancelUnless(changes.hashes)) restart_at_.reset();
  if (changes.rewritten.empty() && !changes.needs_restart) {
    return ClearError();
  }
  const auto splayed = [this](int64_t splay_ns) {
    return alloc_.Now() +
           alloc_.context().prng.Between(Duration(), Nanoseconds(splay_ns));
  };
  if (changes.needs_restart && alloc_.is_unsaved()) {
    RecordError(absl::InternalError(
        "the restart waits until the node can write to its disk"));
    restart_at_.reset();
    render_at_ = std::min(render_at_.value_or(Instant::Never()),
                          alloc_.Now() + kWritePause);
  } else if (changes.needs_restart && restart_due &&
             Render(/*starts=*/true).ok()) {
    damper_.OnRestart(changes.hashes);
    return task_.RestartForTemplate();
  } else if (changes.needs_restart && !restart_due &&
             !restart_at_.has_value()) {
    const Duration damping = DampingOf(changes);
    restart_at_ =
        splayed(changes.restart_splay_ns) + damping + WaitForWave(damping);
  }
  if (changes.rewritten.empty()) return;
  if (rewrite_due) return Rewrite(rendered->outputs, changes.rewritten);
  if (!rewrite_at_.has_value()) rewrite_at_ = splayed(changes.signal_splay_ns);
}

// Returns the delay until this allocation's turn to restart. Allocations leave
// the service catalog before they restart, so restarting together would cause
// an outage. Turns are based on the wall clock, so nodes agree on them no
// matter when they learn of a change. The delay begins `after` from now.
Duration TemplateRunner::WaitForWave(Duration after) const {
  Duration delay;
  int64_t splay_ns = 0;
  for (int i = 0; i < alloc_.group().tasks_size(); ++i) {
    delay = std::max(delay, alloc_.ShutdownDelayOf(i));
    for (const jobs::Template& one : alloc_.group().tasks(i).templates()) {
      if (one.change_mode() != jobs::CHANGE_MODE_RESTART) continue;
      splay_ns = std::max(splay_ns, one.splay_ns());
    }
  }
  const bool everywhere =
      jobs::IsOnEveryHost(alloc_.assignment().job(), alloc_.group());
  const uint32_t waves =
      everywhere ? kWavesMax : std::min(alloc_.group().count(), kWavesMax);
  if (waves < 2 || alloc_.group().services().empty() || delay == Duration()) {
    return {};
  }
  JACO_RARE("agent: a template restart waits for its wave");
  const uint64_t number = everywhere
                              ? Murmur3(alloc_.assignment().id(), {0, 0}).low
                              : alloc_.assignment().slot();
  const Duration length =
      kWaveMargin + delay +
      Nanoseconds(splay_ns + alloc_.group().update().min_healthy_time_ns());
  const int64_t length_ms = std::min(length, jobs::kDurationMax).milliseconds();
  const int64_t round_ms = length_ms * waves;
  const int64_t start_ms = length_ms * static_cast<int64_t>(number % waves);
  const int64_t from_ms = alloc_.WallMs() + after.milliseconds();
  return Milliseconds((start_ms - from_ms % round_ms + round_ms) % round_ms);
}

void TemplateRunner::Rewrite(const std::vector<TaskOutput>& outputs,
                             const std::vector<int>& changed) {
  std::set<std::string> signals;
  std::vector<jobs::ChangeScript> scripts;
  std::vector<TaskFile> written;
  auto hashes = record_.rendered();
  hashes.Resize(static_cast<int>(outputs.size()), 0);
  for (const int i : changed) {
    const jobs::Template& one = outputs[i].options;
    if (one.change_mode() == jobs::CHANGE_MODE_SIGNAL)
      signals.insert(one.change_signal());
    if (one.change_mode() == jobs::CHANGE_MODE_SCRIPT)
      scripts.push_back(one.change_script());
    if (!outputs[i].file.path.empty()) written.push_back(outputs[i].file);
    hashes[i] = outputs[i].Hash();
    waits_.erase(i);
  }
  JACO_CHECK(!writing_);
  writing_ = true;
  alloc_.processes().Write(
      alloc_.IdOf(index_), std::move(written),
      alloc_.Guard([this, id = alloc_.IdOf(index_), hashes = std::move(hashes),
                    scripts = std::move(scripts),
                    signals = std::move(signals)](const absl::Status& status) {
        writing_ = false;
        if (id != alloc_.IdOf(index_) || !task_.has_process() ||
            alloc_.IsStopping(index_))
          return alloc_.Step();
        if (!status.ok()) {
          RecordError(absl::InternalError(status.message()));
          rewrite_at_ = alloc_.Now() + kWritePause;
          return alloc_.Step();
        }
        for (const std::string& signal : signals) {
          alloc_.TrackerFor(index_).Note(
              "Signaling", absl::StrCat("Template re-rendered; sent ", signal));
          alloc_.processes().Signal(id, signal);
        }
        for (const auto& script : scripts) RunChangeScript(script);
        ClearError();
        *record_.mutable_rendered() = hashes;
        alloc_.MarkDirty();
        alloc_.Step();
      }));
}

// Events leave out the script's output, which may contain secrets.
void TemplateRunner::RunChangeScript(const jobs::ChangeScript& script) {
  alloc_.processes().Ask(
      alloc_.IdOf(index_), ProbeOf(setup_.ContextOf(index_), script),
      alloc_.Guard(
          [this, id = alloc_.IdOf(index_), script](const ProbeResult& result) {
            if (id != alloc_.IdOf(index_) || !task_.has_process() ||
                task_.is_restarting() || alloc_.IsStopping(index_)) {
              return;
            }
            jobs::TaskEvent& event = alloc_.TrackerFor(index_).Note(
                result.passed ? "Task hook message" : "Task hook failed",
                absl::StrCat(
                    "Template re-rendered; the script ", script.command(),
                    result.passed ? " succeeded" : " failed or timed out"));
            if (!result.passed && script.fail_on_error()) {
              event.set_fails_task(true);
              record_.mutable_state()->set_failed(true);
            }
            alloc_.Step();
          }));
}

}  // namespace jaco::agent
