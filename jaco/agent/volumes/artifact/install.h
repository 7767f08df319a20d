#ifndef JACO_AGENT_VOLUMES_ARTIFACT_INSTALL_H_
#define JACO_AGENT_VOLUMES_ARTIFACT_INSTALL_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/volumes/file_tree.h"

namespace jaco::agent {

struct ArtifactTarget {
  std::string allocation_dir;
  AllocPath path;
  bool is_file = false;  // If true, `path` names the artifact's only file.
};

// Moves the part `subdirectory` of the directory `tree` to the target. The
// files become the agent's and lose their setuid bits. Moves nothing if there
// is a special file, or a symlink that would lead out of the task's directory.
absl::Status InstallArtifact(const std::string& tree,
                             std::vector<std::string> subdirectory,
                             const ArtifactTarget& target);

// Like InstallArtifact for a whole tree, but keeps all permission bits and
// symlinks. The files are meant to be mounted, and the links then resolve
// inside the container.
absl::Status InstallUploadedTree(const std::string& tree,
                                 const ArtifactTarget& target);

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_ARTIFACT_INSTALL_H_
