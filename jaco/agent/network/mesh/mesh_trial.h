#ifndef JACO_AGENT_NETWORK_MESH_MESH_TRIAL_H_
#define JACO_AGENT_NETWORK_MESH_MESH_TRIAL_H_

#include "absl/status/status.h"

namespace jaco::agent {

// Sets up a node with three members in temporary namespaces, and checks that a
// packet arrives only if it comes from the receiver's network. Blocks.
absl::Status TryMeshIsolation();

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_MESH_TRIAL_H_
