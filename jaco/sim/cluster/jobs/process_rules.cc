#include "jaco/sim/cluster/jobs/process_rules.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::sim {
namespace {

std::string NameIn(const agent::ProcessSpec& spec) {
  for (absl::string_view variable : spec.env) {
    if (absl::ConsumePrefix(&variable, "NOMAD_ALLOC_NAME=")) {
      return std::string(variable);
    }
  }
  return "";
}

bool IsWorkTask(const jobs::Job& job, const jobs::Group& group,
                const std::string& name) {
  const jobs::Task& task = *jobs::FindTask(group, name);
  return RunsToCompletion(task) ||
         ((jobs::IsBatch(job.type()) || group.may_complete()) &&
          !task.lifecycle().sidecar());
}

}  // namespace

void ProcessRules::Fail(absl::string_view invariant, const agent::ProcessId& id,
                        absl::string_view what) {
  findings_.Report(invariant, absl::StrCat("task ", id.task, " of ",
                                           id.allocation, " ", what));
}

// Checks a process start. Two allocations with the same name may run at once
// only if the servers marked a host as down and the job does not forbid it.
void ProcessRules::OnStart(const agent::ProcessId& id,
                           const agent::ProcessSpec& spec) {
  ++starts_;
  const Task task(id.allocation, id.task);
  const jobs::Allocation* allocation = tables_.FindAllocation(id.allocation);
  const bool lost = rules_.WasLost(id.allocation);
  if (!lost && (allocation == nullptr || allocation->held() ||
                jobs::IsFinished(*allocation))) {
    return Fail("task_wanted", id, "was started but should not be running");
  }
  if (allocation != nullptr && !jobs::IsLive(*allocation) &&
      uninformed_.contains(allocation->host_id())) {
    return Fail("task_wanted", id,
                "was stopped, and a new agent has started it");
  }
  if (done_.contains(task))
    Fail("job_once", id, "was started again after it succeeded");
  const Process process{
      .name = NameIn(spec),
      .host_id = allocation == nullptr ? "" : allocation->host_id(),
      .leased = spec.lease != Instant::Never(),
      .is_work = allocation != nullptr &&
                 IsWorkTask(tables_.VersionOf(*allocation).job(),
                            tables_.GroupOf(*allocation), id.task)};
  if (allocation != nullptr) {
    allocations_.OnStart(*allocation, tables_.GroupOf(*allocation), id, spec);
  }
  const bool per_node = rules_.IsPerNode(id.allocation);
  for (const auto& [other_task, other] : running_) {
    if (!lost && other.host_id == process.host_id &&
        rules_.WasLost(other_task.first)) {
      Fail("host_empty", id,
           absl::StrCat("runs beside ", other_task.first, ", which is lost"));
    }
    // A change of `every_node` gives a group other slots with the same names.
    if (other.name != process.name || other_task.first == id.allocation ||
        per_node != rules_.IsPerNode(other_task.first)) {
      continue;
    }
    // A system job uses the same name on every host, and a canary runs
    // alongside the allocation with the same name.
    if (per_node && other.host_id != process.host_id) continue;
    if (rules_.WasCanary(id.allocation) ||
        (rules_.WasCanary(other_task.first) &&
         (allocation == nullptr ||
          allocation->previous_id() != other_task.first))) {
      continue;
    }
    if (lost && !process.leased) continue;
    if (rules_.WasLost(other_task.first) && !other.leased) continue;
    Fail("task_twice", id,
         absl::StrCat("runs as ", process.name, " beside ", other_task.first));
  }
  if (!running_.emplace(task, process).second) {
    Fail("task_twice", id, "has two processes");
  }
}

// Data is lost if its node was down or purged, if the servers have purged its
// allocation, or if that allocation had no reason to keep it.
std::string ProcessRules::PredecessorOf(
    const jobs::Allocation& allocation) const {
  bool migrates = false;
  bool was_down = false;
  for (const jobs::DiskSource& source : allocation.disk_sources()) {
    const jobs::Allocation* row =
        tables_.FindAllocation(source.allocation_id());
    migrates |= source.host_id() != allocation.host_id();
    was_down |= ever_down_.contains(source.host_id()) ||
                tables_.FindHost(source.host_id()) == nullptr ||
                rules_.WasLost(source.allocation_id());
    if (row == nullptr || (migrates && was_down)) break;
    const jobs::Group& group = tables_.GroupOf(*row);
    if (!group.sticky_disk() && !group.migrate_disk()) break;
    if (allocations_.HasRun(row->id())) return row->id();
  }
  return "";
}

void ProcessRules::OnFiles(const agent::ProcessId& id,
                           const AllocationFiles& files) {
  const jobs::Allocation* allocation = tables_.FindAllocation(id.allocation);
  if (allocation == nullptr || rules_.WasLost(id.allocation)) return;
  allocations_.OnFiles(tables_.GroupOf(*allocation), id, files,
                       PredecessorOf(*allocation));
}

// An expired stop_on_client_after skips the poststop tasks of finished work.
void ProcessRules::OnAllocation(const jobs::Allocation& allocation) const {
  const jobs::Group& group = tables_.GroupOf(allocation);
  if (allocation.status() != jobs::CLIENT_STATUS_COMPLETE ||
      rules_.WasLost(allocation.id()) ||
      (allocation.succeeded() && group.stop_on_client_after_ns() != 0)) {
    return;
  }
  allocations_.OnComplete(group, allocation.id());
}

void ProcessRules::OnStop(const agent::ProcessId& id) {
  const jobs::Allocation* allocation = tables_.FindAllocation(id.allocation);
  if (!IsStopUnexpected(id)) return;
  if (!jobs::IsLive(*allocation)) {
    return allocations_.OnStop(tables_.GroupOf(*allocation), id);
  }
  Fail("task_killed", id, "was stopped but should be running");
}

bool ProcessRules::IsStopUnexpected(const agent::ProcessId& id) const {
  return tables_.FindAllocation(id.allocation) != nullptr &&
         !excused_.contains(id.allocation);
}

void ProcessRules::OnEnd(const agent::ProcessId& id,
                         const agent::ProcessEnd& end) {
  const auto process = running_.extract({id.allocation, id.task});
  if (process.empty()) return;
  allocations_.OnEnd(id, end);
  if (process.mapped().is_work && end.exit_code == 0 &&
      end.kind == agent::ProcessEnd::Kind::kExited) {
    done_.insert(process.key());
  }
  const jobs::Allocation* allocation = tables_.FindAllocation(id.allocation);
  if (allocation == nullptr) return;
  const jobs::Group& group = tables_.GroupOf(*allocation);
  const bool is_done_hook = done_.contains(process.key()) &&
                            RunsToCompletion(*jobs::FindTask(group, id.task));
  if (group.tasks_size() > 1 && !is_done_hook) AllowStops(id.allocation);
}

// The leader received the poll at some point between `sent` and `now`.
void ProcessRules::OnAnswered(const std::string& host_id, Instant sent,
                              Instant now) {
  uninformed_.erase(host_id);
  Heartbeats& beats = heartbeats_[host_id];
  beats.longest_silence =
      std::max(beats.longest_silence, now - beats.last_sent);
  beats.last_sent = sent;
}

void ProcessRules::OnReady(const jobs::Host& host) {
  for (const auto& [task, process] : running_) {
    if (process.host_id != host.id()) continue;
    Fail("host_empty", {task.first, task.second},
         "is lost but still running, and its host accepts new work");
  }
}

void ProcessRules::OnDown(const jobs::Host& host, Instant now,
                          Duration timeout) {
  ever_down_.insert(host.id());
  Heartbeats& beats = heartbeats_[host.id()];
  const Duration silence = std::max(
      std::exchange(beats.longest_silence, Duration()), now - beats.last_sent);
  if (silence >= timeout) return;
  findings_.Report(
      "host_down",
      absl::StrCat(host.facts().name(), " was marked down after only ",
                   silence.milliseconds(), " ms without a heartbeat"));
}

std::string ProcessRules::Mismatch() const {
  size_t wanted = 0;
  for (const auto& [id, allocation] : tables_.allocations()) {
    if (jobs::IsFinished(allocation)) continue;
    for (const jobs::Task& task : tables_.GroupOf(allocation).tasks()) {
      if (RunsToCompletion(task) && !running_.contains({id, task.name()}) &&
          (done_.contains({id, task.name()}) ||
           task.lifecycle().hook() == jobs::Lifecycle::HOOK_POSTSTOP)) {
        continue;
      }
      ++wanted;
      if (running_.contains({id, task.name()})) continue;
      return absl::StrCat(jobs::NameOf(allocation), " (", id,
                          ") has no process");
    }
  }
  if (wanted == running_.size()) return "";
  std::string text = "running processes belong to no allocation:";
  for (const auto& [task, process] : running_) {
    const jobs::Allocation* allocation = tables_.FindAllocation(task.first);
    if (allocation != nullptr && !jobs::IsFinished(*allocation)) continue;
    absl::StrAppend(&text, " ", process.name, " (", task.first, ")");
  }
  return text;
}

}  // namespace jaco::sim
