// Checks that every error in the log of a server or an agent has an injected
// cause. Every repair logs an error, so a repair cannot hide the bug that made
// it necessary.

#ifndef JACO_JACO_SIM_CLUSTER_WORLD_CHECKERS_ERROR_CAUSES_H_
#define JACO_JACO_SIM_CLUSTER_WORLD_CHECKERS_ERROR_CAUSES_H_

#include "absl/strings/string_view.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

// The faults that have been injected so far.
struct ErrorCauses {
  SimFileSystem::Injected own;  // On the disk of the one that logs.
  SimFileSystem::Injected any;  // On the disk of any server.
  bool clock = false;           // Wall clocks jump, or time is skipped.
};

// Reports unexplained_error unless one of `causes` can lead to `line`, which
// has the form "SUBSYSTEM: MESSAGE". An unknown error needs a corrupt disk.
void CheckErrorHasCause(absl::string_view who, absl::string_view line,
                        const ErrorCauses& causes, Findings& findings);

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_WORLD_CHECKERS_ERROR_CAUSES_H_
