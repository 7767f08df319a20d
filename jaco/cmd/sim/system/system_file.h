// The description of a system of unmodified programs: a Compose file with an
// `x-sim` section. See docs/manual/reference/system-file.md.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_FILE_H_
#define JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_FILE_H_

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/cmd/sim/system/tracer/sandbox_root.h"
#include "jaco/compose/loader/options.h"
#include "jaco/sim/swarm_options.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace jaco::sim {

struct SystemService {
  std::string name;
  GuestSpec guest;
  bool is_client = false;
  bool may_exit = false;  // It has a restart policy.
};

// A line of a server's output that announces its role.
struct RolePattern {
  absl::string_view role;
  std::shared_ptr<const re2::RE2>
      pattern;  // Its first group, if any, is the term.
};

struct SystemDescription {
  std::vector<std::string> NodeNames() const;
  int servers() const;

  std::vector<SystemService>
      services;  // By node number: servers, then clients.
  std::string checker = "none";
  std::set<FaultKind> faults;
  bool power_loss = true;
  bool strict_names = false;
  std::vector<RolePattern> roles;
  Duration start_time = Seconds(120);
  Duration fault_time = Seconds(15);
  Duration recovery_time = Seconds(120);
  Duration wall_offset;  // From SimClock::WallOrigin to the date of a run.
  std::vector<std::string> warnings;
};

// Returns true for the faults that apply to unmodified programs.
bool IsSystemFault(FaultKind kind);

// Errors name the file and the line.
absl::StatusOr<SystemDescription> LoadSystem(
    const std::string& path, const compose::Workstation& workstation);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_FILE_H_
