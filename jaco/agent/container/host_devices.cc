#include "jaco/agent/container/host_devices.h"

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/host_view.h"
#include "jaco/agent/host/store_files.h"

namespace jaco::agent {
namespace {

constexpr int kDeviceDepthMax = 8;

// Returns true if there is a device at or below the host path.
bool CollectDevices(const TaskDevice& device, int depth, HostDevices* found) {
  struct stat info = {};
  if (lstat(device.host_path.c_str(), &info) != 0) return false;
  if (S_ISCHR(info.st_mode) || S_ISBLK(info.st_mode)) {
    (*found)[device.container_path] = {info, device.permissions};
    return true;
  }
  if (!S_ISDIR(info.st_mode) || depth == kDeviceDepthMax) return false;
  bool has_any = false;
  for (const std::string& name : NamesInPath(device.host_path)) {
    // A container has its own terminals and shared memory.
    if (name == "pts" || name == "console" || name == "shm") continue;
    has_any |= CollectDevices(
        {absl::StrCat(device.host_path, "/", name),
         absl::StrCat(device.container_path, "/", name), device.permissions},
        depth + 1, found);
  }
  return has_any;
}

}  // namespace

absl::StatusOr<HostDevices> FindHostDevices(const DockerOptions& docker) {
  HostDevices found;
  if (docker.privileged()) CollectDevices({"/dev", "/dev", "rwm"}, 0, &found);
  for (const jobs::Device& device : docker.devices()) {
    const std::string& path = device.host_path();
    const std::string& target = device.container_path();
    const std::string& permissions = device.permissions();
    if (!CollectDevices({RealPath(path), target.empty() ? path : target,
                         permissions.empty() ? "rwm" : permissions},
                        0, &found)) {
      return absl::NotFoundError("this node has no device at " + path);
    }
  }
  return found;
}

}  // namespace jaco::agent
