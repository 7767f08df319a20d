#include "jaco/sim/cluster/jobs/agent/allocation_rules.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::sim {
namespace {

enum class TaskStage { kPrestart, kMain, kPoststart, kPoststop };

TaskStage StageOfTask(const jobs::Task& task) {
  constexpr TaskStage kByHook[] = {TaskStage::kMain, TaskStage::kPrestart,
                                   TaskStage::kPoststart, TaskStage::kPoststop};
  return kByHook[task.lifecycle().hook()];
}

bool NeedsNamespace(const jobs::Group& group, const jobs::Task& task) {
  return task.container().network_mode() != "host" &&
         (task.driver() == "docker" || task.driver() == "podman" ||
          !group.network().mode().empty());
}

// Returns the request for the host volume that a task mounts at `target`, or an
// empty request.
jobs::VolumeRequest RequestMountedAt(const jobs::Group& group,
                                     const jobs::Task& task,
                                     const std::string& target) {
  for (const jobs::VolumeMount& mount : task.volume_mounts()) {
    for (const jobs::VolumeRequest& request : group.volumes()) {
      if (mount.destination() == target && mount.volume() == request.name()) {
        return request;
      }
    }
  }
  return {};
}

}  // namespace

bool RunsToCompletion(const jobs::Task& task) {
  return StageOfTask(task) == TaskStage::kPoststop ||
         (StageOfTask(task) != TaskStage::kMain && !task.lifecycle().sidecar());
}

void AllocationRules::Fail(absl::string_view invariant,
                           const agent::ProcessId& id,
                           absl::string_view what) const {
  findings_.Report(invariant, absl::StrCat("task ", id.task, " of ",
                                           id.allocation, " ", what));
}

void AllocationRules::OnStart(const jobs::Allocation& allocation,
                              const jobs::Group& group,
                              const agent::ProcessId& id,
                              const agent::ProcessSpec& spec) {
  CheckOrder(group, id);
  histories_[id.allocation].started.insert(id.task);
  histories_[id.allocation].running.insert(id.task);
  if (NeedsNamespace(group, *jobs::FindTask(group, id.task)) ==
      spec.network_namespace.empty()) {
    Fail("task_network", id, "starts in the wrong network");
  }
  if (spec.isolation.has_value())
    CheckVolumes(allocation, group, id, *spec.isolation);
}

void AllocationRules::CheckOrder(const jobs::Group& group,
                                 const agent::ProcessId& id) {
  const History& history = histories_[id.allocation];
  const TaskStage own = StageOfTask(*jobs::FindTask(group, id.task));
  if (own == TaskStage::kPrestart) JACO_RARE("tasks: a prestart task starts");
  if (own == TaskStage::kPoststart) JACO_RARE("tasks: a poststart task starts");
  if (own == TaskStage::kPoststop) JACO_RARE("tasks: a poststop task starts");
  for (const jobs::Task& other : group.tasks()) {
    const TaskStage stage = StageOfTask(other);
    const std::string& name = other.name();
    const auto& awaited =
        RunsToCompletion(other) ? history.succeeded : history.started;
    if (stage == own) continue;
    if (own == TaskStage::kPoststop) {
      if (history.running.contains(name))
        Fail("task_order", id, "starts beside " + name);
    } else if (stage == TaskStage::kPoststop &&
               history.started.contains(name)) {
      Fail("task_order", id, "starts after the poststop task " + name);
    } else if (stage < own && !awaited.contains(name)) {
      Fail("task_order", id, "starts without waiting for " + name);
    }
  }
}

void AllocationRules::CheckVolumes(const jobs::Allocation& allocation,
                                   const jobs::Group& group,
                                   const agent::ProcessId& id,
                                   const agent::Isolation& sandbox) {
  for (const agent::TaskMount& mount : sandbox.mounts) {
    if (mount.kind != agent::TaskMount::Kind::kVolume || mount.read_only)
      continue;
    const jobs::VolumeRequest request =
        RequestMountedAt(group, *jobs::FindTask(group, id.task), mount.target);
    if (request.read_only())
      Fail("task_volume", id, "can write to a read-only volume");
    const bool exclusive = request.access_mode() == "single-node-single-writer";
    JACO_RARE("tasks: a task writes to a volume");
    if (exclusive) JACO_RARE("tasks: a task is a volume's single writer");
    for (const auto& [other, writer] : writers_) {
      if (other.allocation == id.allocation || writer.path != mount.source ||
          writer.host_id != allocation.host_id() ||
          !(exclusive || writer.exclusive)) {
        continue;
      }
      Fail("task_volume", id,
           absl::StrCat("writes to ", mount.source, " beside ",
                        other.allocation));
    }
    writers_.emplace(id, Writer{allocation.host_id(), mount.source, exclusive});
  }
}

void AllocationRules::OnFiles(const jobs::Group& group,
                              const agent::ProcessId& id,
                              const AllocationFiles& files,
                              const std::string& predecessor) {
  if (!jobs::FindTask(group, id.task)->artifacts().empty() &&
      !files.artifacts.contains(id.task)) {
    Fail("task_disk", id, "starts without its artifacts");
  }
  if (!absl::StrContains(files.disk, predecessor)) {
    Fail("task_disk", id, "starts without the data of " + predecessor);
  }
}

void AllocationRules::OnStop(const jobs::Group& group,
                             const agent::ProcessId& id) {
  if (!jobs::FindTask(group, id.task)->lifecycle().sidecar()) return;
  for (const std::string& name : histories_[id.allocation].running) {
    if (jobs::FindTask(group, name)->lifecycle().sidecar()) continue;
    Fail("task_order", id, "is a sidecar but is stopped before " + name);
  }
}

void AllocationRules::OnEnd(const agent::ProcessId& id,
                            const agent::ProcessEnd& end) {
  writers_.erase(id);
  History& history = histories_[id.allocation];
  history.running.erase(id.task);
  if (end.kind == agent::ProcessEnd::Kind::kExited && end.exit_code == 0) {
    history.succeeded.insert(id.task);
  }
}

void AllocationRules::OnComplete(const jobs::Group& group,
                                 const std::string& allocation) const {
  for (const jobs::Task& task : group.tasks()) {
    if (StageOfTask(task) == TaskStage::kPoststop && HasRun(allocation) &&
        !histories_.at(allocation).succeeded.contains(task.name())) {
      Fail("task_order", {allocation, task.name()},
           "has not run to its end, but the allocation is complete");
    }
  }
}

}  // namespace jaco::sim
