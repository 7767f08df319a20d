#include "jaco/agent/copies/step_runner.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/volume_copier.h"
#include "jaco/agent/runner/task_state_tracker.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::agent {
namespace {

constexpr Duration kBackupHookTimeout = Seconds(3600);
constexpr Duration kHookedTaskTimeout = Seconds(60);
// The key of the run that stands for the previous agent's unfinished backups.
constexpr char kInterruptedRun[] = "interrupted";

// Returns the directories whose writers' hooks run for the step.
std::vector<std::string> HookedDirectories(const jobs::VolumeStep& step) {
  std::vector<std::string> directories;
  if (step.kind() != jobs::COPY_KIND_BACKUP) return directories;
  for (const auto& item : step.items())
    directories.push_back(item.volume().directory());
  return directories;
}

// A peer that has restarted may have another address or key.
bool IsSameStep(const jobs::VolumeStep& a, const jobs::VolumeStep& b) {
  return a.operation_id() == b.operation_id() && a.is_final() == b.is_final() &&
         a.peer().SerializeAsString() == b.peer().SerializeAsString();
}

}  // namespace

template <typename Visit>
void StepRunner::ForEachWriter(const std::vector<std::string>& directories,
                               Visit visit) const {
  const auto is_written = [&](const jobs::VolumeBinding& one) {
    return !one.read_only() && absl::c_linear_search(directories, one.id());
  };
  allocations_.ForEach([&](const AllocRunner& runner) {
    if (absl::c_any_of(runner.assignment().volumes(), is_written))
      visit(runner);
  });
}

StepRunner::StepRunner(const RunnerContext& context,
                       const AllocTable& allocations,
                       absl::AnyInvocable<void()> finished)
    : outside_(context.outside),
      allocations_(allocations),
      finished_(std::move(finished)) {
  outside_.copier->SetWriters(
      [this](const std::vector<std::string>& directories) {
        std::vector<ProcessId> ids;
        ForEachWriter(directories, [&](const AllocRunner& runner) {
          for (ProcessId& id : runner.BegunProcesses())
            ids.push_back(std::move(id));
        });
        return ids;
      });
  Run interrupted = {
      .awaits_tasks_until = outside_.clock->Now() + kHookedTaskTimeout,
      .is_cancelled = true,
      .owes_hooks = true};
  interrupted.step.set_kind(jobs::COPY_KIND_BACKUP);
  for (const std::string& directory : outside_.copier->LoadOwedHooks())
    interrupted.step.add_items()->mutable_volume()->set_directory(directory);
  if (!interrupted.step.items().empty())
    runs_[kInterruptedRun] = std::move(interrupted);
}

StepRunner::~StepRunner() { outside_.copier->SetWriters(nullptr); }

void StepRunner::SetSteps(const std::vector<const jobs::VolumeStep*>& steps) {
  for (auto& entry : runs_) {
    Run& run = entry.second;
    if (run.is_cancelled || absl::c_any_of(steps, [&](const auto* step) {
          return IsSameStep(*step, run.step);
        }))
      continue;
    run.is_cancelled = true;
    if (!run.has_begun) run.result.set_finished(true);
    if (run.is_copying) outside_.copier->Cancel(entry.first);
  }
  if (runs_.contains(kInterruptedRun))
    FinishInterrupted(runs_[kInterruptedRun]);
  std::erase_if(runs_, [](const auto& entry) {
    return entry.second.is_cancelled && entry.second.result.finished();
  });
  for (const jobs::VolumeStep* step : steps) {
    const std::string& id = step->operation_id();
    if (!runs_.contains(id))
      runs_[id] = {*step, outside_.clock->Now() + kHookedTaskTimeout};
    if (!runs_[id].has_begun) Begin(runs_[id]);
  }
}

std::string StepRunner::StartingTask(const Run& run,
                                     absl::string_view action) const {
  std::string task;
  ForEachWriter(HookedDirectories(run.step), [&](const AllocRunner& runner) {
    if (task.empty()) task = runner.StartingTaskWith(action);
  });
  return task;
}

// After a reboot, an overdue backup is ordered before the tasks have started.
void StepRunner::Begin(Run& run) {
  if (run.step.kind() == jobs::COPY_KIND_BACKUP &&
      runs_.contains(kInterruptedRun))
    return;
  const std::string task = StartingTask(run, jobs::kPreBackupAction);
  if (!task.empty() && outside_.clock->Now() < run.awaits_tasks_until) return;
  run.has_begun = true;
  if (task.empty()) {
    SetOwesHooks(run, !HooksOf(run, jobs::kPostBackupAction).empty());
    return RunHooks(run, jobs::kPreBackupAction,
                    HooksOf(run, jobs::kPreBackupAction));
  }
  run.result.set_error(absl::StrCat(
      "task ", task, " is not running, so its action ", jobs::kPreBackupAction,
      " cannot run; stop the service to back it up without that action"));
  run.result.set_finished(true);
}

void StepRunner::FinishInterrupted(Run& run) {
  if (run.has_begun || (outside_.clock->Now() < run.awaits_tasks_until &&
                        !StartingTask(run, jobs::kPostBackupAction).empty()))
    return;
  run.has_begun = true;
  Hooks hooks = HooksOf(run, jobs::kPostBackupAction);
  if (!hooks.empty())
    return RunHooks(run, jobs::kPostBackupAction, std::move(hooks));
  SetOwesHooks(run, false);
  run.result.set_finished(true);
}

void StepRunner::SetOwesHooks(Run& run, bool owes_hooks) {
  if (std::exchange(run.owes_hooks, owes_hooks) == owes_hooks) return;
  std::vector<std::string> directories;
  for (const auto& [id, one] : runs_) {
    if (!one.owes_hooks) continue;
    for (std::string& directory : HookedDirectories(one.step))
      directories.push_back(std::move(directory));
  }
  outside_.copier->StoreOwedHooks(directories);
}

StepRunner::Hooks StepRunner::HooksOf(const Run& run,
                                      absl::string_view action) const {
  Hooks hooks;
  ForEachWriter(HookedDirectories(run.step), [&](const AllocRunner& runner) {
    for (auto& hook : runner.ActionsNamed(action))
      hooks.push_back(std::move(hook));
  });
  return hooks;
}

// A hook's output may contain secrets, so only the agent's log has it.
void StepRunner::RunHooks(Run& run, absl::string_view action, Hooks hooks) {
  if (hooks.empty()) {
    if (action == jobs::kPreBackupAction) return Copy(run);
    SetOwesHooks(run, false);
    run.result.set_finished(true);
    return finished_();
  }
  auto [process, script] = std::move(hooks.back());
  hooks.pop_back();
  script.timeout = kBackupHookTimeout;
  outside_.processes->Ask(
      process, std::move(script),
      [this, &run, action, task = process.task,
       hooks = std::move(hooks)](const ProbeResult& result) mutable {
        if (!result.passed) {
          const std::string error = absl::StrCat(
              "the action ", action, " of task ", task, " has failed");
          outside_.logger->Write(
              LogLevel::kWarning, "agent",
              absl::StrCat(error, ": ", EventText(result.output)));
          if (run.result.error().empty())
            run.result.set_error(error + "; the agent's log has its output");
        }
        RunHooks(run, action, std::move(hooks));
      });
}

// The second hook also runs after a failure, because it may release a lock.
void StepRunner::Copy(Run& run) {
  const auto finish = [this, &run] {
    RunHooks(run, jobs::kPostBackupAction,
             HooksOf(run, jobs::kPostBackupAction));
  };
  if (run.is_cancelled || !run.result.error().empty()) return finish();
  run.is_copying = true;
  outside_.copier->Run(
      run.step, [&run, finish](absl::StatusOr<jobs::VolumeResult> result) {
        run.is_copying = false;
        if (result.ok()) {
          run.result = *std::move(result);
          run.result.clear_finished();
          run.result.set_warning(EventText(run.result.warning()));
        } else {
          const absl::string_view error = result.status().message();
          run.result.set_error(error.empty() ? "the copy has failed"
                                             : EventText(error));
          run.result.set_found_damage(absl::IsDataLoss(result.status()));
        }
        finish();
      });
}

bool StepRunner::Uses(const std::string& directory) const {
  for (const auto& [id, run] : runs_) {
    if (!run.is_copying) continue;
    for (const auto& item : run.step.items()) {
      if (item.volume().directory() == directory ||
          item.base_directory() == directory)
        return true;
    }
  }
  return false;
}

void StepRunner::AddTo(jobs::VolumeReport& report, bool with_progress) const {
  for (const auto& [id, run] : runs_) {
    if (run.is_cancelled ||
        !(run.result.finished() || (with_progress && run.is_copying)))
      continue;
    jobs::VolumeResult& result = *report.add_results() =
        run.is_copying ? outside_.copier->ProgressOf(id) : run.result;
    result.set_operation_id(id);
    result.set_is_final(run.step.is_final());
    result.set_finished(!run.is_copying);
    if (report.ByteSizeLong() > jobs::kVolumeReportBytesMax)
      report.mutable_results()->RemoveLast();
  }
}

}  // namespace jaco::agent
