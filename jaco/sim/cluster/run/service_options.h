// Chooses which parts of the server the world of a seed exercises.

#ifndef JACO_SIM_CLUSTER_RUN_SERVICE_OPTIONS_H_
#define JACO_SIM_CLUSTER_RUN_SERVICE_OPTIONS_H_

#include <cstdint>

#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

// Every kWorldKinds consecutive seeds have each kind of world. The remainder of
// the seed selects the kind:
//
//   1 to 7    Raft and storage, exactly as DrawSwarmOptions draws them; but
//             after the first seeds, 3 has zones and 5 has several regions
//   8 to 13   the whole etcd API
//   14        volumes with contents
//   15        many keys on disk
//   16 to 20  job files
//   21        containers
//   22        containers and the mesh
//   23        the HTTP API without jobs
//   0         a cluster that grows to nine servers and shrinks again
inline constexpr uint64_t kWorldKinds = 24;

// Returns the options that jaco-sim uses for `seed`.
SwarmOptions DrawServiceOptions(uint64_t seed);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_RUN_SERVICE_OPTIONS_H_
