// A server's files are ready for the next failure at all times. These checks
// find what would otherwise show only if that failure came within moments.

#ifndef JACO_SIM_CHECKERS_READY_DISK_H_
#define JACO_SIM_CHECKERS_READY_DISK_H_

#include <string>

#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/checkers/node_view.h"
#include "jaco/sim/sim_file_system.h"

namespace jaco::sim {

// A server that has just started goes by the snapshots and the identity in
// `directory`. A process that was killed may have left them names that the
// next power failure takes away.
void CheckNamesLast(NodeNumber node, const SimFileSystem& files,
                    const std::string& directory, Findings& findings);

// A server that is being repaired by others has not written down that it is
// the only voter: after more damage it would refuse to start.
void CheckMayBeRepaired(const NodeView& view, const SimFileSystem& files,
                        const std::string& directory, Findings& findings);

}  // namespace jaco::sim

#endif  // JACO_SIM_CHECKERS_READY_DISK_H_
