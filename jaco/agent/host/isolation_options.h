#ifndef JACO_AGENT_HOST_ISOLATION_OPTIONS_H_
#define JACO_AGENT_HOST_ISOLATION_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

namespace jaco::agent {

// Host-wide settings for isolated tasks.
struct IsolationOptions {
  // The speed of one core. If set, each task is capped at its requested MHz. If
  // 0, a task may also use idle CPU.
  uint32_t core_mhz = 0;
  // Files and directories hidden from all tasks, even within kHostPrograms.
  std::vector<std::string> hidden;
  // The only directory from which image archives and layouts may be read.
  std::string image_dir;
  uint64_t image_cache_bytes = uint64_t{10} << 30;
  // HOST[:PORT] of registries that may use plain HTTP or unverified
  // certificates.
  std::vector<std::string> insecure_registries;
  std::string registry_auth_file;  // If empty, no credentials are sent.
  bool allow_host_paths = false;   // Whether tasks may mount the host's files.
  // Whether tasks may be privileged, or have devices, extra capabilities, the
  // host's PID, IPC or UTS namespace, or a weaker security profile.
  bool allow_privileged = false;
  // If true, exec tasks may make every system call that is not on a deny list.
  bool legacy_seccomp = false;
  // The speed of one core, for tasks that request a CPU cap themselves.
  uint32_t requested_cap_core_mhz = 0;
  // If true, secrets/ is a plain directory for all drivers, and not a tmpfs.
  bool secrets_on_disk = false;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_HOST_ISOLATION_OPTIONS_H_
