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
constexpr uint64_t kWaves = 4;
// Agents hear of a change so far apart.
constexpr Duration kNewsTime = Seconds(1);

uint64_t HashOf(const env::TaskFile& file) {
  return Murmur3(file.bytes, {0, 0}).low;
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

std::optional<env::ProcessSpec> Runner::Render(int task) {
  Live& live = tasks_[task];
  live.outdated = false;
  for (const jobs::InputName& name : live.inputs) {
    if (!workshop_.inputs.contains(name)) return std::nullopt;
  }
  absl::StatusOr<env::ProcessSpec> spec = AtSite([&](const Site& site) {
    return SpecOf(site, group().tasks(task), workshop_.inputs,
                  /*starts=*/!live.followed);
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
  if (live.renew_at.has_value() && Now() < *live.renew_at)
    return *live.renew_at;
  const bool has_waited =
      std::exchange(live.renew_at, std::nullopt).has_value();
  std::optional<env::ProcessSpec> spec;
  if (has_waited || live.outdated) spec = Render(task);
  if (!spec.has_value()) return Instant::Never();
  const auto& rendered = record_.tasks(task).rendered();
  std::vector<int> changed;
  int64_t splay_ns = 0;
  bool restarts = false;
  for (int i = 0; i < templates.size(); ++i) {
    if (i < rendered.size() && rendered[i] == HashOf(spec->files[i])) continue;
    changed.push_back(i);
    if (templates[i].change_mode() == jobs::CHANGE_MODE_NOOP) continue;
    splay_ns = std::max(splay_ns, templates[i].splay_ns());
    restarts |= templates[i].change_mode() == jobs::CHANGE_MODE_RESTART;
  }
  if (changed.empty()) {
    TakeComplaintBack(task);
    return Instant::Never();
  }
  const Duration splay = Nanoseconds(splay_ns);
  Duration wait;
  if (!has_waited && splay_ns > 0) wait = workshop_.prng.Between(wait, splay);
  if (!has_waited && restarts) wait = wait + WaitForWave(task, splay);
  if (wait == Duration()) {
    Renew(task, std::move(spec->files), changed);
    return Instant::Never();
  }
  live.renew_at = Now() + wait;
  return *live.renew_at;
}

// Copies that leave the catalog before they restart would all be out of it at
// once. Those of a system job have no slots to go by.
Duration Runner::WaitForWave(int task, Duration splay) {
  if (group().services().empty() || DelayOf(task) == Duration()) return {};
  const uint64_t wave = jobs::IsOnEveryHost(assignment().job().type())
                            ? workshop_.prng.Below(kWaves)
                            : assignment().slot() % kWaves;
  const Duration length = kNewsTime + splay + DelayOf(task) +
                          Nanoseconds(assignment().min_healthy_time_ns());
  return std::min(length, jobs::kDurationMax) * static_cast<int64_t>(wave);
}

void Runner::Renew(int task, std::vector<env::TaskFile> files,
                   const std::vector<int>& changed) {
  std::set<std::string> signals;
  std::vector<env::TaskFile> written;
  for (const int i : changed) {
    const jobs::Template& one = group().tasks(task).templates(i);
    if (one.change_mode() == jobs::CHANGE_MODE_RESTART) {
      return StopForRestart(task,
                            "Template with change_mode restart re-rendered");
    }
    if (one.change_mode() == jobs::CHANGE_MODE_SIGNAL)
      signals.insert(one.change_signal());
    written.push_back(files[i]);
  }
  tasks_[task].writing = true;
  workshop_.outside.processes->Write(
      IdOf(task), std::move(written),
      [this, alive = std::weak_ptr(alive_), task, id = IdOf(task),
       files = std::move(files),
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
        NoteRendered(task, files);
        ++wanted_save_;
        Step();
      });
}

}  // namespace jaco::agent
