// The runner keeps the templates of its tasks up to date. The record has what
// each process was told, so that an agent's restart neither repeats nor loses a
// change.

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/runner.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/limits.h"

namespace jaco::agent {
namespace {

// A file that could not be written is tried again after so long.
constexpr Duration kWritePause = Seconds(5);
constexpr uint32_t kWavesMax = 4;
// Clocks of hosts differ by less.
constexpr Duration kWaveMargin = Seconds(1);

uint64_t HashOf(const env::TaskFile& file) {
  return Murmur3(file.bytes, {0, 0}).low;
}

// True once, when the time has come.
bool TakeIfDue(std::optional<Instant>& time, Instant now) {
  if (!time.has_value() || now < *time) return false;
  time.reset();
  return true;
}

}  // namespace

jobs::InputNames Runner::WantedInputs() const {
  jobs::InputNames names;
  for (int i = 0; i < record_.tasks_size() && !record_.stopping(); ++i) {
    if (record_.tasks(i).state().phase() == jobs::TASK_PHASE_DEAD) continue;
    names.insert(tasks_[i].inputs.begin(), tasks_[i].inputs.end());
  }
  return names;
}

void Runner::OnInputs() {
  for (Live& live : tasks_) live.outdated = true;
  Step();
}

std::optional<env::ProcessSpec> Runner::Render(int task, bool starts) {
  Live& live = tasks_[task];
  live.outdated = false;
  for (const jobs::InputName& name : live.inputs) {
    if (!workshop_.inputs.contains(name)) return std::nullopt;
  }
  absl::StatusOr<env::ProcessSpec> spec = AtSite([&](const Site& site) {
    return SpecOf(site, group().tasks(task), workshop_.inputs, starts);
  });
  if (spec.ok()) return *std::move(spec);
  if (live.followed || absl::IsUnavailable(spec.status())) {
    Complain(task, spec.status());
  } else {
    FateOf(task).Fail(
        "Template", absl::StrCat("Template failed: ", spec.status().message()));
  }
  return std::nullopt;
}

void Runner::Complain(int task, const absl::Status& error) {
  const std::string complaint = EventText(absl::StrCat(
      absl::IsUnavailable(error) ? "Missing: " : "Template failed: ",
      error.message()));
  if (complaint == record_.tasks(task).complaint()) return;
  FateOf(task).Note("Template", complaint);
  record_.mutable_tasks(task)->set_complaint(complaint);
}

void Runner::TakeComplaintBack(int task) {
  if (record_.tasks(task).complaint().empty()) return;
  record_.mutable_tasks(task)->clear_complaint();
  FateOf(task).Note("Template", "Its templates are complete");
}

void Runner::NoteRendered(int task, const std::vector<env::TaskFile>& files) {
  TaskRecord& record = *record_.mutable_tasks(task);
  record.clear_rendered();
  for (const env::TaskFile& file : files) record.add_rendered(HashOf(file));
}

// A task that runs keeps its files while a template fails or lacks a key.
Instant Runner::StepTemplates(int task) {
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

// A change begins a wait, and is acted on when that is over. Files do not wait
// for a restart.
void Runner::FollowChanges(int task, bool renews, bool recycles) {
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
  if (changed.empty() && !needs_restart) return TakeComplaintBack(task);
  const auto drawn = [this](int64_t splay_ns) {
    return Now() + workshop_.prng.Between(Duration(), Nanoseconds(splay_ns));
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

// Copies that leave the catalog before they restart would all be out of it at
// once. So they take turns by the wall clock, which all hosts share whenever
// they hear of a change.
Duration Runner::WaitForWave() const {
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

void Runner::Renew(int task, const std::vector<env::TaskFile>& files,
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
  workshop_.outside.processes->Write(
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
          Complain(task, absl::InternalError(status.message()));
          live.renew_at = Now() + kWritePause;
          return Step();
        }
        for (const std::string& signal : signals) {
          FateOf(task).Note(
              "Signaling", absl::StrCat("Template re-rendered; sent ", signal));
          workshop_.outside.processes->Signal(id, signal);
        }
        TakeComplaintBack(task);
        *record_.mutable_tasks(task)->mutable_rendered() = hashes;
        ++wanted_save_;
        Step();
      });
}

}  // namespace jaco::agent
