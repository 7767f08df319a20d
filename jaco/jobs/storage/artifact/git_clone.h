#ifndef JACO_JOBS_STORAGE_ARTIFACT_GIT_CLONE_H_
#define JACO_JOBS_STORAGE_ARTIFACT_GIT_CLONE_H_

#include "absl/status/status.h"
#include "jaco/jobs/storage/artifact/source.h"
#include "jaco/jobs/storage/artifact/staging.h"

namespace jaco::env {

// Clones a repository and its submodules into kStagedTree. Every server is
// checked with PinHost, and credentials are not stored in the clone.
absl::Status CloneRepository(const ArtifactSource& source, Staging& staging);

}  // namespace jaco::env

#endif  // JACO_JOBS_STORAGE_ARTIFACT_GIT_CLONE_H_
