#include "jaco/jobs/health/allocation_health.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/catalog.h"

namespace jaco::jobs {
namespace {

constexpr int64_t kCheckGraceMs = 30'000;
constexpr int64_t kStartMsMax = 300'000;
// A crash loop is this many crashes within the window. It ends after twice the
// longest time between those crashes, within the two limits.
constexpr size_t kLoopCrashes = 3;
constexpr int64_t kLoopWindowMs = 1'800'000;
constexpr int64_t kRecoveryMsMin = 30'000;
constexpr int64_t kRecoveryMsMax = 600'000;

// Agents report times from their own clocks, so any value is possible.
int64_t PlausibleTime(int64_t unix_ms) {
  return std::clamp<int64_t>(unix_ms, 0, int64_t{1} << 53);
}

struct Crash {
  const TaskState* task;
  const TaskEvent* event;

  int64_t unix_ms() const { return PlausibleTime(event->unix_ms()); }
  // Returns true if the task has ended with its node or its supervisor.
  bool is_interruption() const {
    return event->type() == "Failed Restoring Task";
  }
};

// Returns true for a failure other than the exit of the task's process.
bool IsFailureEvent(const TaskEvent& event) {
  const std::string& type = event.type();
  if (type == "Restart Signaled")
    return absl::StartsWith(event.message(), "healthcheck");
  if (type == "Not Restarting" || type == "Sibling Task Failed") return false;
  return event.fails_task() || absl::StrContains(type, "Fail") ||
         type == "Task hook failed";
}

void AddCrashes(const TaskState& task, bool may_exit,
                std::vector<Crash>& crashes) {
  // An exit only counts after a start, because the request that caused it may
  // be among the events that were dropped.
  bool should_run = false;
  for (const TaskEvent& event : task.events()) {
    const std::string& type = event.type();
    const bool is_done =
        may_exit && event.exit_code() == 0 && event.signal() == 0;
    if (type == "Terminated" ? should_run && !is_done : IsFailureEvent(event))
      crashes.push_back({&task, &event});
    if (type == "Started") should_run = true;
    if (type == "Restart Signaled" || type == "Killing") should_run = false;
  }
}

// Returns the failed allocation of the same version that `allocation` replaces,
// or null.
const Allocation* FailedPredecessor(const JobTables& tables,
                                    const Allocation& allocation) {
  if (allocation.cause() != CAUSE_RESCHEDULE) return nullptr;
  const Allocation* previous = tables.FindAllocation(allocation.previous_id());
  return previous != nullptr && previous->status() == CLIENT_STATUS_FAILED &&
                 previous->version_index() == allocation.version_index()
             ? previous
             : nullptr;
}

// Returns the crashes of the allocation and its predecessors, newest first.
std::vector<Crash> CrashesOf(const JobTables& tables,
                             const Allocation& allocation, const Group& group) {
  const bool completes = MayComplete(tables.VersionOf(allocation).job(), group);
  std::vector<Crash> crashes;
  const Allocation* one = &allocation;
  for (size_t i = 0; one != nullptr && i <= kLoopCrashes; ++i) {
    for (const TaskState& task : one->tasks()) {
      if (task.restarts() == 0 && !task.failed()) continue;
      AddCrashes(task, completes || IsOneShotHook(group, task.name()), crashes);
    }
    one = FailedPredecessor(tables, *one);
  }
  std::ranges::stable_sort(crashes, std::greater(), &Crash::unix_ms);
  return crashes;
}

// Returns true if the task that crashed last is in a crash loop.
bool IsCrashLoop(std::vector<Crash> crashes, bool is_down, int64_t now_ms) {
  const Crash last = crashes.front();
  std::erase_if(crashes, [&last](const Crash& one) {
    return one.task->name() != last.task->name() ||
           last.unix_ms() - one.unix_ms() > kLoopWindowMs;
  });
  // The events that are kept may cover only two restarts.
  const size_t needed = last.task->restarts() < kLoopCrashes ? kLoopCrashes : 2;
  if (crashes.size() < needed) return false;
  int64_t gap_ms = 0;
  for (size_t i = 1; i < std::min(crashes.size(), kLoopCrashes); ++i)
    gap_ms = std::max(gap_ms, crashes[i - 1].unix_ms() - crashes[i].unix_ms());
  return is_down || now_ms - last.unix_ms() <
                        std::clamp(2 * gap_ms, kRecoveryMsMin, kRecoveryMsMax);
}

bool HasExited(const Allocation& allocation, const std::string& name) {
  return absl::c_any_of(allocation.tasks(), [&name](const TaskState& task) {
    return task.name() == name && task.phase() == TASK_PHASE_DEAD;
  });
}

// Returns true if a task that runs again is in a loop of these crashes.
bool RunsInLoop(const Allocation& allocation, const std::vector<Crash>& crashes,
                int64_t now_ms) {
  return !crashes.empty() && !HasExited(allocation, crashes[0].task->name()) &&
         IsCrashLoop(crashes, false, now_ms);
}

AllocationHealth FailingBy(const Crash& crash, bool loops) {
  const TaskEvent& event = *crash.event;
  const char* const verb = event.oom_killed()             ? "ran out of memory"
                           : event.type() == "Terminated" ? "exited"
                                                          : "failed";
  return {Health::kFailing, crash.task->name(),
          absl::StrCat("task \"", crash.task->name(), "\" ", verb, ": ",
                       event.message()),
          loops};
}

// Returns when the allocation was created or a task last started or restarted.
int64_t LastStartOf(const Allocation& allocation) {
  int64_t last = allocation.create_unix_ms();
  for (const TaskState& task : allocation.tasks())
    last = std::max({last, task.start_unix_ms(), task.last_restart_unix_ms()});
  return PlausibleTime(last);
}

// Returns how long a check may fail after a start. As in Docker, its retries
// follow its start period. They are limited, so that alerts are not too late.
int64_t GraceMsOf(const Check& check) {
  const int64_t interval_ms =
      std::min(kStartMsMax, Nanoseconds(check.interval_ns()).milliseconds());
  const int64_t retries_ms = interval_ms * check.failures_before_critical();
  const int64_t period_ms = Nanoseconds(check.start_period_ns()).milliseconds();
  return std::max(kCheckGraceMs, period_ms + std::min(kStartMsMax, retries_ms));
}

// Returns the result for the worst failing check, or nullopt if none fails.
std::optional<AllocationHealth> AssessChecks(const Allocation& allocation,
                                             const Group& group,
                                             int64_t now_ms) {
  const int64_t start_ms = LastStartOf(allocation);
  const bool has_started = allocation.verdict() != VERDICT_NONE &&
                           allocation.verdict_unix_ms() >= start_ms;
  std::optional<AllocationHealth> result;
  for (int i = 0; i < group.services_size(); ++i) {
    const Service& service = group.services(i);
    if (HasExited(allocation, service.task())) continue;
    for (int j = 0; j < service.checks_size(); ++j) {
      const CheckState& state = StateOf(allocation, group, i, j);
      if (state.status() != CHECK_STATUS_FAILING) continue;
      const Check& check = service.checks(j);
      // As in Docker, the first success ends the start period.
      const bool fails = has_started || state.failed_after_passing() ||
                         now_ms - start_ms >= GraceMsOf(check);
      absl::string_view output = absl::StripAsciiWhitespace(state.output());
      output = output.substr(0, output.find_first_of("\r\n"));
      result =
          AllocationHealth{fails ? Health::kFailing : Health::kStarting,
                           check.task().empty() ? service.task() : check.task(),
                           absl::StrCat("check \"", check.name(), "\" fails",
                                        output.empty() ? "" : ": ", output)};
      if (fails) return result;
    }
  }
  return result;
}

AllocationHealth AssessStart(const Allocation& allocation, const Group& group,
                             int64_t now_ms) {
  AllocationHealth result{Health::kStarting, "",
                          allocation.held()
                              ? "waits for an earlier allocation to stop"
                          : allocation.tasks().empty() ? "waits for its node"
                                                       : "is not ready yet"};
  for (const TaskState& task : allocation.tasks()) {
    if (task.phase() != TASK_PHASE_PENDING || task.events().empty()) continue;
    const TaskEvent& last = *task.events().rbegin();
    // Other tasks may only wait for the one that has more to say.
    if (last.type() == "Received" &&
        (!result.task.empty() || IsOneShotHook(group, task.name())))
      continue;
    result.task = task.name();
    result.why = absl::StrCat("task \"", task.name(),
                              "\" has not started: ", last.message());
  }
  const int64_t limit_ms = std::max(
      kStartMsMax,
      Nanoseconds(group.update().healthy_deadline_ns()).milliseconds());
  if (allocation.verdict() == VERDICT_UNHEALTHY ||
      now_ms - LastStartOf(allocation) >= limit_ms)
    result.health = Health::kFailing;
  return result;
}

// Returns true for work that needs only some of its tasks to run.
bool IsWorkInProgress(const Allocation& allocation, const Job& job,
                      const Group& group) {
  if (allocation.status() != CLIENT_STATUS_RUNNING) return false;
  return IsBatch(job.type()) ||
         (group.may_complete() &&
          absl::c_any_of(allocation.tasks(), [&group](const TaskState& task) {
            return task.phase() == TASK_PHASE_DEAD &&
                   !IsOneShotHook(group, task.name());
          }));
}

// Returns true if the task has not run again since the crash.
bool IsStillDown(const Allocation& allocation, const Crash& crash) {
  for (const TaskState& task : allocation.tasks()) {
    if (task.name() != crash.task->name()) continue;
    return task.failed() || (task.phase() == TASK_PHASE_PENDING &&
                             task.start_unix_ms() <= crash.unix_ms());
  }
  return true;
}

}  // namespace

bool IsOneShotHook(const Group& group, const std::string& task) {
  const Task* const found = FindTask(group, task);
  if (found == nullptr) return false;
  const Lifecycle& lifecycle = found->lifecycle();
  return lifecycle.hook() == Lifecycle::HOOK_POSTSTOP ||
         (lifecycle.hook() != Lifecycle::HOOK_NONE && !lifecycle.sidecar());
}

AllocationHealth AssessAllocation(const JobTables& tables,
                                  const Allocation& allocation,
                                  int64_t now_unix_ms) {
  if (allocation.succeeded()) return {Health::kComplete};
  if (allocation.status() == CLIENT_STATUS_LOST)
    return {Health::kFailing, "", "was lost with its node"};
  if (allocation.node_down())
    return {Health::kFailing, "", "waits for its node, which is down"};
  const Group& group = tables.GroupOf(allocation);
  const std::vector<Crash> crashes = CrashesOf(tables, allocation, group);
  const bool serves = RunsAndPassesChecks(allocation, group);
  for (const Crash& crash : crashes) {
    if (serves || (!IsFinished(allocation) && !IsStillDown(allocation, crash)))
      continue;
    return FailingBy(crash, IsCrashLoop(crashes, true, now_unix_ms));
  }
  if (IsFinished(allocation)) return {Health::kFailing, "", "has failed"};
  std::vector<Crash> own_crashes = crashes;
  std::erase_if(own_crashes, std::mem_fn(&Crash::is_interruption));
  if (RunsInLoop(allocation, own_crashes, now_unix_ms))
    return FailingBy(own_crashes[0], true);
  const AllocationHealth working{
      .is_often_interrupted = RunsInLoop(allocation, crashes, now_unix_ms)};
  if (serves) return working;

  const auto checks = AssessChecks(allocation, group, now_unix_ms);
  if (!checks &&
      IsWorkInProgress(allocation, tables.VersionOf(allocation).job(), group))
    return working;
  AllocationHealth result =
      checks ? *checks : AssessStart(allocation, group, now_unix_ms);
  // A start after a crash gets no grace, or alerts would reset at each restart.
  if (result.health == Health::kStarting && !crashes.empty() &&
      now_unix_ms - crashes[0].unix_ms() < kRecoveryMsMax)
    return FailingBy(crashes[0], working.is_often_interrupted);
  return result;
}

}  // namespace jaco::jobs
