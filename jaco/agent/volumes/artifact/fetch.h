#ifndef JACO_AGENT_VOLUMES_ARTIFACT_FETCH_H_
#define JACO_AGENT_VOLUMES_ARTIFACT_FETCH_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/agent/env/task_storage.h"
#include "jaco/agent/volumes/artifact/staging.h"

namespace jaco::agent {

// Implements TaskStorage::Fetch. This call blocks.
absl::Status FetchArtifact(const std::string& allocation_dir,
                           const std::string& task, const ArtifactSpec& spec,
                           Staging& staging);

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_ARTIFACT_FETCH_H_
