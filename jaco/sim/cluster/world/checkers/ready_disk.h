// Checks that a server's files can survive a failure at any time. These checks
// find bugs that would otherwise show only if a failure hit a very short
// window.

#ifndef JACO_SIM_CLUSTER_WORLD_CHECKERS_READY_DISK_H_
#define JACO_SIM_CLUSTER_WORLD_CHECKERS_READY_DISK_H_

#include <string>

#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/checkers/node_view.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

// Checks that the snapshot and identity files in `directory`, which a server
// that has just started relies on, have durable names. A killed process may
// have left directory entries that the next power failure would lose.
void CheckNamesAreDurable(NodeNumber node, const SimFileSystem& files,
                          const std::string& directory, Findings& findings);

// Checks that a server under repair by its peers has not recorded itself as the
// only voter. Such a server would refuse to start after further corruption.
void CheckMayBeRepaired(const NodeView& view, const SimFileSystem& files,
                        const std::string& directory, Findings& findings);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_CHECKERS_READY_DISK_H_
