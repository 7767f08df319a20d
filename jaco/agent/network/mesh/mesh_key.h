#ifndef JACO_AGENT_NETWORK_MESH_MESH_KEY_H_
#define JACO_AGENT_NETWORK_MESH_MESH_KEY_H_

#include <string>

#include "absl/status/statusor.h"

namespace jaco::agent {

// A node's WireGuard keys, in base64.
struct MeshKey {
  std::string private_key, public_key;
};

// Reads the key from the agent's directory, or creates it there if the file is
// missing or corrupt. Blocks.
absl::StatusOr<MeshKey> LoadOrCreateMeshKey(const std::string& root);

// Reads the key. Fails if the file is missing or corrupt.
absl::StatusOr<MeshKey> LoadMeshKey(const std::string& root);

bool IsWireGuardKey(const std::string& text);

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_MESH_KEY_H_
