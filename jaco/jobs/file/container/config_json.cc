// Converts the `config` block of a task to JSON, with the docker driver's keys.

#include <boost/json/value.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/jobs/file/json_parts.h"

namespace jaco::jobs::file {
namespace {

namespace json = boost::json;

// In a driver's config, Nomad represents a block as a list of one object.
json::value ConfigBlock(json::value object) {
  if (object.is_null() || object.get_object().empty()) return nullptr;
  json::array list;
  list.push_back(std::move(object));
  return list;
}

std::string VolumeText(const Mount& mount) {
  std::string text = absl::StrCat(mount.source(), ":", mount.target(),
                                  mount.read_only() ? ":ro" : "");
  if (!mount.propagation().empty()) {
    absl::StrAppend(&text, mount.read_only() ? "," : ":", mount.propagation());
  }
  return text;
}

json::object JsonOfVolumeDriver(const Mount& mount) {
  Members options;
  options.Add("type", mount.file_system())
      .Add("device", mount.source())
      .IfSet("o", mount.file_system_options());
  return Members()
      .Add("name", "local")
      .Add("options", ConfigBlock(options.Done()))
      .Done();
}

json::object JsonOfMount(const Mount& mount) {
  Members bind;
  bind.IfSet("propagation", mount.propagation());
  Members volume;
  volume.IfSet("no_copy", mount.no_copy())
      .IfSet("subpath", mount.subpath())
      .IfSet("seed", mount.seed())
      .IfSet("owned_by_user", mount.owned_by_user());
  if (mount.kind() == Mount::KIND_FILE_SYSTEM) {
    volume.Add("driver_config", ConfigBlock(JsonOfVolumeDriver(mount)));
  }
  Members tmpfs;
  tmpfs.IfSet("size", mount.tmpfs_bytes()).IfSet("mode", mount.tmpfs_mode());
  if (mount.kind() == Mount::KIND_TMPFS) {
    tmpfs.IfSet("options", mount.file_system_options());
  }
  return Members()
      .Add("type", mount.kind() == Mount::KIND_BIND    ? "bind"
                   : mount.kind() == Mount::KIND_TMPFS ? "tmpfs"
                                                       : "volume")
      .IfSet("source", mount.source())
      .Add("target", mount.target())
      .IfSet("readonly", mount.read_only())
      .IfSet("bind_options", ConfigBlock(bind.Done()))
      .IfSet("volume_options", ConfigBlock(volume.Done()))
      .IfSet("tmpfs_options", ConfigBlock(tmpfs.Done()))
      .Done();
}

json::object JsonOfDevice(const Device& device) {
  return Members()
      .Add("host_path", device.host_path())
      .Add("container_path", device.container_path())
      .Add("cgroup_permissions", device.permissions())
      .Done();
}

json::object JsonOfContainerHook(const ContainerHook& hook) {
  return Members()
      .IfSet("command", JsonOfTexts(hook.command()))
      .IfSet("user", hook.user())
      .IfSet("work_dir", hook.work_dir())
      .IfSet("env", ConfigBlock(JsonOfPairs(hook.env())))
      .IfSet("privileged", hook.privileged())
      .Done();
}

void WriteImage(const Container& container, Members& config) {
  if (const int64_t ns = container.pull_timeout_ns(); ns != 0) {
    config.Add("image_pull_timeout",
               absl::FormatDuration(absl::Nanoseconds(ns)));
  }
  Members auth;
  auth.IfSet("username", container.registry_user())
      .IfSet("password", container.registry_password());
  config.IfSet("force_pull", container.force_pull())
      .IfSet("load", container.load())
      .IfSet("auth", ConfigBlock(auth.Done()))
      .IfSet("auth_soft_fail", container.auth_soft_fail());
}

void WriteProcess(const Container& container, Members& config) {
  config.IfSet("entrypoint", JsonOfTexts(container.entrypoint()))
      .IfSet("labels", ConfigBlock(JsonOfPairs(container.labels())))
      .IfSet("init", container.init())
      .IfSet("post_start",
             JsonOfEach(container.post_start(), JsonOfContainerHook))
      .IfSet("pre_stop", JsonOfEach(container.pre_stop(), JsonOfContainerHook))
      .IfSet("interactive", container.interactive())
      .IfSet("tty", container.tty())
      .IfSet("readonly_rootfs", container.read_only_root())
      .IfSet("shm_size", container.shm_bytes())
      .IfSet("cpu_hard_limit", container.cpu_hard_limit())
      .IfSet("cpu_limit_millis", container.cpu_limit_millis())
      .IfSet("memory_hard_limit", container.memory_hard_limit_mb())
      .IfSet("memory_reservation", container.memory_reservation_bytes())
      .IfSet("memory_swap", container.memory_and_swap_bytes())
      .IfSet("unlimited_memory", container.unlimited_memory())
      .IfSet("cpuset_cpus", container.cpuset())
      .IfSet("oom_score_adj", container.oom_score_adj())
      .IfSet("pids_limit", container.pids_limit());
}

void WritePrivileges(const Container& container, Members& config) {
  const auto lower = [](const std::string& name) {
    return absl::AsciiStrToLower(name);
  };
  config.IfSet("privileged", container.privileged())
      .IfSet("cap_add", JsonOfEach(container.cap_add(), lower))
      .IfSet("cap_drop", JsonOfEach(container.cap_drop(), lower))
      .IfSet("devices", JsonOfEach(container.devices(), JsonOfDevice))
      .IfSet("group_add", JsonOfTexts(container.group_add()))
      .IfSet("security_opt", JsonOfTexts(container.security_options()))
      .IfSet("sysctl", ConfigBlock(JsonOfPairs(container.sysctls())))
      .IfSet("ulimit", ConfigBlock(JsonOfPairs(container.ulimits())))
      .IfSet("device_cgroup_rules", JsonOfTexts(container.device_rules()))
      .IfSet("ipc_task", container.ipc_task())
      .IfSet("pid_task", container.pid_task())
      .IfSet("cgroupns", container.host_cgroups() ? "host" : "")
      .IfSet("ipc_mode", container.host_ipc() ? "host" : "")
      .IfSet("pid_mode", container.host_pid() ? "host" : "")
      .IfSet("uts_mode", container.host_uts() ? "host" : "");
}

void WriteContainerNetwork(const Container& container, Members& config) {
  const std::string& name = container.network_name();
  config.IfSet("network_mode", name.empty() ? container.network_mode() : name)
      .IfSet("network_aliases", JsonOfTexts(container.network_aliases()))
      .IfSet("ports", JsonOfTexts(container.ports()))
      .IfSet("hostname", container.hostname())
      .IfSet("extra_hosts", JsonOfTexts(container.extra_hosts()))
      .IfSet("dns_servers", JsonOfTexts(container.dns().servers()))
      .IfSet("dns_search_domains", JsonOfTexts(container.dns().searches()))
      .IfSet("dns_options", JsonOfTexts(container.dns().options()));
}

void WriteMounts(const Container& container, Members& config) {
  json::array volumes;
  json::array mounts;
  for (const Mount& mount : container.mounts()) {
    if (mount.creates_source()) {
      volumes.emplace_back(VolumeText(mount));
    } else {
      mounts.push_back(JsonOfMount(mount));
    }
  }
  if (!volumes.empty()) config.Add("volumes", std::move(volumes));
  if (!mounts.empty()) config.Add("mount", std::move(mounts));
}

}  // namespace

json::object JsonOfConfig(const Task& task) {
  Members config;
  config.IfSet("image", task.image())
      .IfSet("command", task.command())
      .IfSet("args", JsonOfTexts(task.args()))
      .IfSet("work_dir", task.work_dir());
  if (!task.has_container()) return config.Done();
  WriteImage(task.container(), config);
  WriteProcess(task.container(), config);
  WritePrivileges(task.container(), config);
  WriteContainerNetwork(task.container(), config);
  WriteMounts(task.container(), config);
  return config.Done();
}

}  // namespace jaco::jobs::file
