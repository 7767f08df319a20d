// Builds the file system that a simulated node sees.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_SANDBOX_ROOT_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_SANDBOX_ROOT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace jaco::sim {

// The simulated disk. Everything else is read-only, or lost at a restart.
inline constexpr char kGuestDataDirectory[] = "/data";
// The real /proc, of which the node's /proc shows only `self`.
inline constexpr char kGuestRealProc[] = "/.host/proc";
// The user and group of all programs. Some servers refuse to run as root.
inline constexpr int kGuestUser = 1000;
inline constexpr uint64_t kGuestMemoryBytes = uint64_t{8} << 30;

// A file or directory of the host, which the node sees read-only.
struct GuestMount {
  std::string source;
  std::string target;
};

struct GuestSpec {
  std::string host_name;
  uint32_t ip = 0;
  std::string hosts_file;
  std::string boot_id;
  int cpus = 2;
  std::vector<GuestMount> mounts;
  std::vector<std::string> command;
  std::vector<std::string> environment;  // NAME=VALUE
  std::string working_directory = kGuestDataDirectory;
};

// Replaces the root of the calling process, which must have its own mount and
// PID namespaces.
absl::Status EnterGuestRoot(const GuestSpec& spec);

// Describes errno after a failed attempt at `action`.
absl::Status SandboxError(absl::string_view action,
                          absl::string_view path = "");

// Returns true for a path in /proc whose contents could differ between runs.
bool IsHiddenProcPath(const std::string& path);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_SANDBOX_ROOT_H_
