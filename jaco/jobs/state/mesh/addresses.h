// Chooses the subnets of nodes and the addresses of allocations. Each search
// starts at a hash of the ID. A counter would go back when a backup is
// restored, and would then repeat exactly the values that are still in use.

#ifndef JACO_JOBS_STATE_MESH_ADDRESSES_H_
#define JACO_JOBS_STATE_MESH_ADDRESSES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns the `Host.mesh` that a node gets by reporting `facts`, or nullopt if
// the node is not in the mesh and cannot join it.
std::optional<MeshPeer> MeshPeerFor(const JobTables& tables,
                                    const std::string& host_id,
                                    const MeshFacts& facts);

// Returns how many more mesh allocations the node's subnet has addresses for.
int64_t FreeMeshAddresses(const JobTables& tables, const Host& host);

// Gives a new allocation of a mesh group its address and networks. Returns
// false if its node, which must be in the mesh, has no free address.
bool AssignMeshAddress(const JobTables& tables, const Group& group,
                       Allocation& allocation);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_MESH_ADDRESSES_H_
