// Keeps the templates of an allocation's tasks up to date. The record stores
// what each process was given, so that restarting the agent neither repeats nor
// misses a change.

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/hash.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/agent/alloc_runner.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {
namespace {

// The delay before retrying a failed file write.
constexpr Duration kWritePause = Seconds(5);
constexpr uint32_t kWavesMax = 4;
// The assumed maximum clock skew between nodes.
constexpr Duration kWaveMargin = Seconds(1);

uint64_t HashOf(const env::TaskFile& file) {
  return Murmur3(file.bytes, {0, 0}).low;
}

// Returns true and clears `time` if it is due.
bool TakeIfDue(std::optional<Instant>& time, Instant now) {
  if (!time.has_value() || now < *time) return false;
  time.reset();
  return true;
}

}  // namespace

jobs::InputNames AllocRunner::WantedInputs() const {
  jobs::InputNames names;
  for (int i = 0; i < record_.tasks_size() && !record_.stopping(); ++i) {
    if (record_.tasks(i).state().phase() == jobs::TASK_PHASE_DEAD) continue;
    names.insert(tasks_[i].inputs.begin(), tasks_[i].inputs.end());
  }
  return names;
}

void AllocRunner::OnInputs() {
  for (Live& live : tasks_) live.outdated = true;
  Step();
}

std::optional<env::ProcessSpec> AllocRunner::Render(int task, bool starts) {
  Live& live = tasks_[task];
  live.outdated = false;
  for (const jobs::InputName& name : live.inputs) {
    if (!context_.inputs.contains(name)) return std::nullopt;
  }
  absl::StatusOr<env::ProcessSpec> spec =
      WithAllocContext([&](const AllocContext& context) {
        return SpecOf(context, group().tasks(task), context_.inputs, starts);
      });
  if (spec.ok()) return *std::move(spec);
  if (live.followed || absl::IsUnavailable(spec.status())) {
    RecordTemplateError(task, spec.status());
  } else {
    TrackerFor(task).Fail(
        "Template", absl::StrCat("Template failed: ", spec.status().message()));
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

void AllocRunner::NoteRendered(int task,
                               const std::vector<env::TaskFile>& files) {
  TaskRecord& record = *record_.mutable_tasks(task);
  record.clear_rendered();
  for (const env::TaskFile& file : files) record.add_rendered(HashOf(file));
}

// A running task keeps its current files while a template fails or a key is
// missing.
Instant AllocRunner::StepTemplates(int task) {
  Live& live = tasks_[task];
  const auto& templates = group().tasks(task).templates();
  if (live.inputs.empty() || templates.empty() || !IsRunning(task) ||
      live.restarts || live.writing) {
    return Instant::Never();
  }
  const bool renews = TakeIfDue(live.renew_at, Now());
  const bool recycles = TakeIfDue(live.recycle_at, Now());
  if (live.outdated || renews || recycles)
    FollowChanges(task, renews, recycles);
  return std::min(live.renew_at.value_or(Instant::Never()),
                  live.recycle_at.value_or(Instant::Never()));
}

// Starts the splay delay for changed templates, or acts on the changes if the
// delay has passed. Files that need no restart are rewritten without waiting
// for a pending restart.
void AllocRunner::FollowChanges(int task, bool renews, bool recycles) {
  const std::optional<env::ProcessSpec> spec = Render(task, /*starts=*/false);
  if (!spec.has_value()) return;
  const auto& templates = group().tasks(task).templates();
  const auto& rendered = record_.tasks(task).rendered();
  std::vector<int> changed;
  bool needs_restart = false;
  int64_t signal_splay_ns = 0;
  int64_t restart_splay_ns = 0;
  for (int i = 0; i < templates.size(); ++i) {
    if (i < rendered.size() && rendered[i] == HashOf(spec->files[i])) continue;
    const jobs::Template& one = templates[i];
    if (one.change_mode() == jobs::CHANGE_MODE_RESTART) {
      needs_restart = true;
      restart_splay_ns = std::max(restart_splay_ns, one.splay_ns());
      continue;
    }
    changed.push_back(i);
    if (one.change_mode() == jobs::CHANGE_MODE_NOOP) continue;
    signal_splay_ns = std::max(signal_splay_ns, one.splay_ns());
  }
  if (changed.empty() && !needs_restart) return ClearTemplateError(task);
  const auto drawn = [this](int64_t splay_ns) {
    return Now() + context_.prng.Between(Duration(), Nanoseconds(splay_ns));
  };
  Live& live = tasks_[task];
  if (needs_restart && recycles && Render(task, /*starts=*/true)) {
    return StopForRestart(task,
                          "Template with change_mode restart re-rendered");
  }
  if (needs_restart && !recycles && !live.recycle_at.has_value()) {
    live.recycle_at = drawn(restart_splay_ns) + WaitForWave();
  }
  if (changed.empty()) return;
  if (renews) return Renew(task, spec->files, changed);
  if (!live.renew_at.has_value()) live.renew_at = drawn(signal_splay_ns);
}

// Returns the delay until this allocation's turn to restart. Allocations leave
// the service catalog before they restart, so restarting together would cause
// an outage. Turns are based on the wall clock, so nodes agree on them no
// matter when they learn of a change.
Duration AllocRunner::WaitForWave() const {
  Duration delay;
  int64_t splay_ns = 0;
  for (int i = 0; i < group().tasks_size(); ++i) {
    delay = std::max(delay, DelayOf(i));
    for (const jobs::Template& one : group().tasks(i).templates()) {
      if (one.change_mode() != jobs::CHANGE_MODE_RESTART) continue;
      splay_ns = std::max(splay_ns, one.splay_ns());
    }
  }
  const bool everywhere = jobs::IsOnEveryHost(assignment().job().type());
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
  return Milliseconds((start_ms - WallMs() % round_ms + round_ms) % round_ms);
}

void AllocRunner::Renew(int task, const std::vector<env::TaskFile>& files,
                        const std::vector<int>& changed) {
  std::set<std::string> signals;
  std::vector<env::TaskFile> written;
  auto hashes = record_.tasks(task).rendered();
  hashes.Resize(static_cast<int>(files.size()), 0);
  for (const int i : changed) {
    const jobs::Template& one = group().tasks(task).templates(i);
    if (one.change_mode() == jobs::CHANGE_MODE_SIGNAL)
      signals.insert(one.change_signal());
    written.push_back(files[i]);
    hashes[i] = HashOf(files[i]);
  }
  tasks_[task].writing = true;
  context_.outside.processes->Write(
      IdOf(task), std::move(written),
      [this, alive = std::weak_ptr(alive_), task, id = IdOf(task),
       hashes = std::move(hashes),
       signals = std::move(signals)](const absl::Status& status) {
        if (alive.expired()) return;
        Live& live = tasks_[task];
        live.writing = false;
        if (id != IdOf(task) || !live.followed || record_.stopping())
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
        ClearTemplateError(task);
        *record_.mutable_tasks(task)->mutable_rendered() = hashes;
        ++wanted_save_;
        Step();
      });
}

}  // namespace jaco::agent
