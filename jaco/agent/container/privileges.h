// Decides what an isolated task may do.

#ifndef JACO_AGENT_CONTAINER_PRIVILEGES_H_
#define JACO_AGENT_CONTAINER_PRIVILEGES_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/host/isolation_options.h"

namespace jaco::agent {

struct ResourceLimit {
  std::string name;  // For example, RLIMIT_NOFILE.
  uint64_t soft = 0;
  uint64_t hard = 0;
};

struct Privileges {
  enum class Seccomp { kAllowList, kDenyList, kNone };

  std::set<std::string> capabilities;   // Without the prefix CAP_.
  std::set<std::string> ambient;        // Those that users other than root get.
  bool has_extra_capabilities = false;  // True if one is not a default.
  bool no_new_privileges = true;
  bool masks_system_paths = true;
  Seccomp seccomp = Seccomp::kAllowList;
  std::vector<ResourceLimit> limits;
};

// Returns the privileges of a spec with an isolation. Returns kPermissionDenied
// if the spec needs privileges or host paths that `host` does not allow, and
// kInvalidArgument for an unknown capability, security option or ulimit.
absl::StatusOr<Privileges> PrivilegesOf(const ProcessSpec& spec, bool is_root,
                                        const IsolationOptions& host);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_PRIVILEGES_H_
