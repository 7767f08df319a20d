#ifndef JACO_AGENT_CONTAINER_HOST_DEVICES_H_
#define JACO_AGENT_CONTAINER_HOST_DEVICES_H_

#include <sys/stat.h>

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"

namespace jaco::agent {

struct TaskDevice {
  std::string host_path;
  std::string container_path = {};
  std::string permissions = {};
};

struct HostDevice {
  struct stat info = {};
  std::string permissions;
};
using HostDevices = std::map<std::string, HostDevice>;  // By container path.

// Returns the devices that a container gets. A directory stands for the devices
// below it. Returns kNotFound if a requested path has no device.
absl::StatusOr<HostDevices> FindHostDevices(const DockerOptions& docker);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_HOST_DEVICES_H_
