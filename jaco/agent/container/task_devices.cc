#include "jaco/agent/container/task_devices.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/agent/container/cdi_registry.h"
#include "jaco/agent/container/host_devices.h"
#include "jaco/agent/container/task_mounts.h"
#include "jaco/agent/host/host_tool.h"

namespace jaco::agent {
namespace {

absl::Status ApplyCdiEdits(const CdiEdits& edits, Container& container,
                           std::vector<TaskMount>& mounts) {
  Account& account = container.account;
  for (const CdiNode& node : edits.nodes) {
    auto device = FindCdiNode(node);
    if (!device.ok()) return device.status();
    device->info.st_uid = node.uid.value_or(account.uid);
    device->info.st_gid = node.gid.value_or(account.gid);
    container.devices[node.paths.container_path] = *device;
  }
  account.groups.insert(account.groups.end(), edits.groups.begin(),
                        edits.groups.end());
  for (const std::string& variable : edits.env) {
    const std::string name = variable.substr(0, variable.find('=') + 1);
    std::erase_if(container.env, [&name](const std::string& other) {
      return other.starts_with(name);
    });
    container.env.push_back(variable);
  }
  for (TaskMount mount : edits.mounts) {
    if (IsSystemTarget(mount.target)) mount.kind = TaskMount::Kind::kHostPath;
    mounts.push_back(mount);
  }
  container.hooks = edits.hooks;
  // A hook without variables would inherit the task's, such as LD_PRELOAD.
  for (CdiHook& hook : container.hooks) {
    hook.env.insert(hook.env.begin(), absl::StrCat("PATH=", kSystemPath));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status AddTaskDevices(Container& container,
                            std::vector<TaskMount>& mounts) {
  const DockerOptions& docker = *container.isolation.docker;
  DockerOptions by_path;
  by_path.set_privileged(docker.privileged());
  std::vector<std::string> names;
  for (const jobs::Device& device : docker.devices()) {
    if (IsCdiName(device.host_path())) {
      names.push_back(device.host_path());
    } else {
      *by_path.add_devices() = device;
    }
  }
  const auto devices = FindHostDevices(by_path);
  if (!devices.ok()) return devices.status();
  container.devices = *devices;
  if (names.empty()) return absl::OkStatus();
  const auto edits = CdiRegistry().EditsFor(names);
  return edits.ok() ? ApplyCdiEdits(*edits, container, mounts) : edits.status();
}

}  // namespace jaco::agent
