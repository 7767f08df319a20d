#ifndef JACO_AGENT_CONTAINER_RUNC_CONFIG_H_
#define JACO_AGENT_CONTAINER_RUNC_CONFIG_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "jaco/agent/container/cdi_spec.h"
#include "jaco/agent/container/host_devices.h"
#include "jaco/agent/container/privileges.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/images/image_text.h"

namespace jaco::agent {

// The settings that differ between task containers.
struct Container {
  std::vector<std::string> command;
  std::vector<std::string> env;
  std::string work_dir;
  Account account;
  Privileges privileges;
  HostDevices devices;
  std::vector<CdiHook> hooks;
  std::vector<TaskMount> system_mounts;  // See MountIntoRoot.
  std::vector<std::string> hidden;
  Isolation isolation;
  uint32_t core_mhz = 0;  // See IsolationOptions.
  std::string cgroup;     // Name of the cgroup.
  pid_t keeper = 0;       // The init process of the PID namespace, or 0.
  std::string network_namespace;
};

// Returns the config.json (OCI runtime specification) for a bundle that has a
// rootfs/ directory, adapted to this host's cgroup version.
std::string RuncConfigOf(const Container& container);

// Returns the process.json of a hook. `config` is the result of RuncConfigOf.
// Without an `account`, the hook has the container's.
std::string HookProcessOf(const std::string& config, const TaskHook& hook,
                          const std::optional<Account>& account,
                          const std::set<std::string>& capabilities);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_RUNC_CONFIG_H_
