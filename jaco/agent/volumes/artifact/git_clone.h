#ifndef JACO_AGENT_VOLUMES_ARTIFACT_GIT_CLONE_H_
#define JACO_AGENT_VOLUMES_ARTIFACT_GIT_CLONE_H_

#include "absl/status/status.h"
#include "jaco/agent/volumes/artifact/source.h"
#include "jaco/agent/volumes/artifact/staging.h"

namespace jaco::agent {

// Clones a repository and its submodules into kStagedTree. Every server is
// checked with PinHost, and credentials are not stored in the clone.
absl::Status CloneRepository(const ArtifactSource& source, Staging& staging);

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_ARTIFACT_GIT_CLONE_H_
