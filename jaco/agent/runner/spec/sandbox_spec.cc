#include "jaco/agent/runner/spec/sandbox_spec.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/runner/spec/network_spec.h"
#include "jaco/jobs/model/devices.h"
#include "jaco/jobs/model/requirements.h"

namespace jaco::agent {
namespace {

using MountKind = TaskMount::Kind;

// Exactly one of `request` and `mount_source` is not empty.
absl::Status SetVolumeSource(const TaskResources& resources,
                             absl::string_view request,
                             absl::string_view mount_source, TaskMount& mount) {
  for (const auto& [binding, path] : resources.volumes) {
    if (binding.request() != request ||
        binding.mount_source() != mount_source) {
      continue;
    }
    mount.kind = MountKind::kVolume;
    mount.source = path;
    mount.read_only |= binding.read_only();
    // Filling would override the owner that an operator has chosen.
    if (!request.empty() && (binding.id().empty() || binding.has_owner()))
      mount.fills_from_image = false;
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "the allocation has no volume \"", request, mount_source, "\""));
}

ptrdiff_t ParentStepsIn(absl::string_view path) {
  const std::vector<absl::string_view> parts = absl::StrSplit(path, '/');
  return absl::c_count(parts, "..");
}

// Dispatch meta and templates can set variables, so their values must not lead
// out of the directory that the job names.
absl::Status SetBindSource(const TaskContext& context,
                           const std::string& written,
                           jobs::Variables& variables, TaskMount& mount) {
  mount.source = variables.Replace(written);
  const bool on_host = jobs::IsHostPath(mount.source);
  if ((on_host && !jobs::IsHostPath(written)) ||
      ParentStepsIn(mount.source) > ParentStepsIn(written) ||
      absl::StrContains(mount.source, "${")) {
    return absl::InvalidArgumentError(
        absl::StrCat("a variable in the mount source \"", written,
                     "\" is unknown or leads out of its directory"));
  }
  mount.kind = on_host ? MountKind::kHostPath : MountKind::kOwnFile;
  if (on_host && !absl::StartsWith(mount.source, "/")) {
    mount.source = absl::StrCat(context.directory, "/", context.task.name(),
                                "/", mount.source);
  }
  return absl::OkStatus();
}

// The options are split first, so that a variable's value cannot add any.
absl::Status SetShare(const jobs::Mount& written, jobs::Variables& variables,
                      TaskMount& mount) {
  mount.kind = MountKind::kFileSystem;
  mount.file_system = written.file_system();
  mount.source = variables.Replace(written.source());
  for (const absl::string_view option :
       absl::StrSplit(written.file_system_options(), ',', absl::SkipEmpty())) {
    mount.options.push_back(variables.Replace(option));
  }
  if (ParentStepsIn(absl::StrReplaceAll(mount.source, {{"\\", "/"}})) == 0)
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "the share \"", written.source(), "\" leads out of its directory"));
}

absl::Status AddMounts(const TaskContext& context,
                       const TaskResources& resources,
                       jobs::Variables& variables,
                       std::vector<TaskMount>& mounts) {
  absl::Status status;
  for (const jobs::VolumeMount& one : context.task.volume_mounts()) {
    mounts.push_back({.target = variables.Replace(one.destination()),
                      .read_only = one.read_only(),
                      .propagation = one.propagation(),
                      .fills_from_image = one.fills_from_image()});
    status.Update(SetVolumeSource(resources, one.volume(), "", mounts.back()));
  }
  for (const jobs::Mount& one : context.task.container().mounts()) {
    TaskMount mount{.kind = MountKind::kTmpfs,
                    .target = variables.Replace(one.target()),
                    .read_only = one.read_only(),
                    .propagation = one.propagation(),
                    .creates_source = one.creates_source(),
                    .tmpfs_bytes = one.tmpfs_bytes(),
                    .tmpfs_mode = one.tmpfs_mode()};
    if (one.kind() == jobs::Mount::KIND_BIND) {
      status.Update(SetBindSource(context, one.source(), variables, mount));
    } else if (one.kind() == jobs::Mount::KIND_FILE_SYSTEM) {
      status.Update(SetShare(one, variables, mount));
    } else if (one.kind() == jobs::Mount::KIND_VOLUME) {
      mount.fills_from_image = !one.no_copy();
      mount.subpath = one.subpath();
      mount.seed = one.seed();
      mount.owned_by_user = one.owned_by_user();
      status.Update(SetVolumeSource(resources, "", one.source(), mount));
    } else {
      mount.options =
          absl::StrSplit(one.file_system_options(), ',', absl::SkipEmpty());
    }
    mounts.push_back(std::move(mount));
  }
  return status;
}

std::vector<TaskHook> TaskHooksOf(
    const google::protobuf::RepeatedPtrField<jobs::ContainerHook>& given,
    jobs::Variables& variables) {
  std::vector<TaskHook> hooks;
  hooks.reserve(given.size());
  for (const jobs::ContainerHook& one : given) {
    hooks.push_back({ReplaceEach(one.command(), variables),
                     variables.Replace(one.user()),
                     variables.Replace(one.work_dir()),
                     ReplaceEach(one.env(), variables), one.privileged()});
  }
  return hooks;
}

DockerOptions DockerOptionsOf(const jobs::Container& container,
                              jobs::Variables& variables) {
  DockerOptions options{
      .entrypoint = ReplaceEach(container.entrypoint(), variables),
      .privileged = container.privileged(),
      .sysctls = ReplaceEach(container.sysctls(), variables),
      .ulimits = ReplaceEach(container.ulimits(), variables),
      .security_options = {container.security_options().begin(),
                           container.security_options().end()},
      .group_add = ReplaceEach(container.group_add(), variables),
      .host_uts = container.host_uts(),
      .shm_bytes = container.shm_bytes(),
      .pids_limit = container.pids_limit(),
      .cpu_hard_limit = container.cpu_hard_limit(),
      .read_only_root = container.read_only_root(),
      .init = container.init(),
      .interactive = container.interactive(),
      .tty = container.tty(),
      .force_pull = container.force_pull(),
      .pull_timeout = Nanoseconds(container.pull_timeout_ns()),
      .registry_user = variables.Replace(container.registry_user()),
      .registry_password = variables.Replace(container.registry_password()),
      .auth_soft_fail = container.auth_soft_fail(),
      .load = variables.Replace(container.load()),
      .host_cgroups = container.host_cgroups(),
      .oom_score_adj = container.oom_score_adj(),
      .cpuset = container.cpuset(),
      .memory_reservation_bytes = container.memory_reservation_bytes(),
      .memory_and_swap_bytes = container.memory_and_swap_bytes(),
      .unlimited_memory = container.unlimited_memory(),
      .cpu_limit_millis = container.cpu_limit_millis(),
      .post_start = TaskHooksOf(container.post_start(), variables),
      .pre_stop = TaskHooksOf(container.pre_stop(), variables),
      .pid_task = container.pid_task(),
      .ipc_task = container.ipc_task(),
      .device_rules = {container.device_rules().begin(),
                       container.device_rules().end()}};
  for (const jobs::Device& device : container.devices()) {
    options.devices.push_back({variables.Replace(device.host_path()),
                               variables.Replace(device.container_path()),
                               device.permissions()});
  }
  return options;
}

// Data that outlives an allocation needs an owner that does too.
std::string UserKeyOf(const TaskContext& context) {
  const jobs::Job& job = context.assignment.job();
  const jobs::Group& group = context.group();
  if (group.volumes().empty() && !group.sticky_disk() &&
      !group.migrate_disk()) {
    return "";
  }
  return absl::StrCat(job.parent_id().empty() ? job.id() : job.parent_id(), "/",
                      group.name());
}

}  // namespace

absl::StatusOr<Isolation> SandboxOf(const TaskContext& context,
                                    const TaskResources& resources,
                                    jobs::Variables& variables) {
  const jobs::Task& task = context.task;
  const jobs::Container& container = task.container();
  Isolation sandbox{
      .cpu_mhz = jobs::CpuLimitOf(task, context.options.facts),
      .memory_mb = task.memory_mb(),
      .image = variables.Replace(task.image()),
      .memory_max_mb =
          std::max(task.memory_max_mb(), container.memory_hard_limit_mb()),
      .cores = context.Cores(),
      .cap_add = {container.cap_add().begin(), container.cap_add().end()},
      .cap_drop = {container.cap_drop().begin(), container.cap_drop().end()},
      .host_pid = container.host_pid(),
      .host_ipc = container.host_ipc(),
      .user_key = UserKeyOf(context)};
  if (jobs::IsContainer(task)) {
    sandbox.docker = DockerOptionsOf(container, variables);
    for (const jobs::DeviceGroup* reserved : jobs::DevicesOfTask(
             context.group(), task, context.assignment.devices())) {
      for (const std::string& name : reserved->instances()) {
        sandbox.docker->devices.push_back({name});
      }
    }
  }
  absl::Status status =
      AddMounts(context, resources, variables, sandbox.mounts);
  status.Update(
      SetNameResolution(context, resources.network, variables, sandbox));
  if (!status.ok()) return status;
  return sandbox;
}

}  // namespace jaco::agent
