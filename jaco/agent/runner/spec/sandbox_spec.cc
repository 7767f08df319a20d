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
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/model/devices.h"
#include "jaco/jobs/model/keys/container_keys.h"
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
      mount.time_zone = one.time_zone() && one.read_only() &&
                        jobs::IsTimeZoneFile(one.source());
      status.Update(SetBindSource(context, one.source(), variables, mount));
    } else if (one.kind() == jobs::Mount::KIND_FILE_SYSTEM) {
      status.Update(SetShare(one, variables, mount));
    } else if (one.kind() == jobs::Mount::KIND_VOLUME) {
      mount.fills_from_image = !one.no_copy();
      mount.subpath = one.subpath();
      mount.seed = one.seed();
      mount.project = one.project();
      for (const jobs::Upload& upload : context.task.uploads()) {
        if (upload.destination() == one.seed() && upload.digests_size() == 1)
          mount.seed_digest = upload.digests(0);
      }
      mount.former_seed = one.former_seed();
      mount.fills_read_only = one.fills_read_only();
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

void ReplaceInOption(const jobs::Key& key, jobs::Variables& variables,
                     DockerOptions& options) {
  const auto* const field = jobs::FieldOfOption(key);
  const auto& fields = *DockerOptions::GetReflection();
  if (!field->is_repeated()) {
    return fields.SetString(
        &options, field, variables.Replace(fields.GetString(options, field)));
  }
  for (int i = 0; i < fields.FieldSize(options, field); ++i) {
    if (key.type == jobs::Key::kMap) {
      auto& pair = static_cast<jobs::Pair&>(
          *fields.MutableRepeatedMessage(&options, field, i));
      pair.set_value(variables.Replace(pair.value()));
    } else {
      fields.SetRepeatedString(
          &options, field, i,
          variables.Replace(fields.GetRepeatedString(options, field, i)));
    }
  }
}

// Clears the fields that reach the supervisor in another form, or not at all.
void ClearAgentFields(DockerOptions& options) {
  options.clear_ports();
  options.clear_mounts();
  options.clear_network_mode();
  options.clear_network_name();
  options.clear_network_aliases();
  options.clear_hostname();
  options.clear_dns();
  options.clear_extra_hosts();
  options.clear_cap_add();
  options.clear_cap_drop();
  options.clear_host_pid();
  options.clear_host_ipc();
  options.clear_labels();
  options.clear_image_volumes();
  options.clear_image_user();
  options.clear_image_healthcheck();
  options.clear_memory_hard_limit_mb();
}

DockerOptions DockerOptionsOf(DockerOptions options,
                              jobs::Variables& variables) {
  const auto replace = [&variables](std::string* text) {
    *text = variables.Replace(*text);
  };
  ClearAgentFields(options);
  for (const jobs::Key& key : jobs::kContainerKeys) {
    if (key.rules.has_variables) ReplaceInOption(key, variables, options);
  }
  replace(options.mutable_registry_user());
  replace(options.mutable_registry_password());
  for (auto* hooks :
       {options.mutable_post_start(), options.mutable_pre_stop()}) {
    for (TaskHook& hook : *hooks) {
      for (std::string& word : *hook.mutable_command()) replace(&word);
      replace(hook.mutable_user());
      replace(hook.mutable_work_dir());
      for (jobs::Pair& one : *hook.mutable_env()) replace(one.mutable_value());
    }
  }
  for (jobs::Device& device : *options.mutable_devices()) {
    replace(device.mutable_host_path());
    replace(device.mutable_container_path());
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

std::vector<EarlierTask> EarlierTasksOf(const TaskContext& context) {
  std::vector<EarlierTask> found;
  for (const jobs::Predecessor& one : context.assignment.predecessors()) {
    for (const jobs::Task& task : one.tasks()) {
      if (task.name() != context.task.name()) continue;
      found.push_back({one.allocation_id(), one.same_tasks()});
      for (const jobs::Mount& mount : task.container().mounts())
        found.back().copies.emplace_back(mount.target(), mount.source());
    }
  }
  return found;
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
    if (!container.image_digest().empty()) {
      sandbox.docker->set_image_digest(images::PinnedName(
          images::OwnerOf(context.assignment.job()), container.image_digest()));
    }
    sandbox.durable = context.group().durable();
    sandbox.predecessors = EarlierTasksOf(context);
    for (const jobs::DeviceGroup* reserved : jobs::DevicesOfTask(
             context.group(), task, context.assignment.devices())) {
      for (const std::string& name : reserved->instances()) {
        sandbox.docker->add_devices()->set_host_path(name);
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
