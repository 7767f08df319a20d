#ifndef JACO_JOBS_STORAGE_ARTIFACT_FETCH_H_
#define JACO_JOBS_STORAGE_ARTIFACT_FETCH_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/env/task_storage.h"
#include "jaco/jobs/storage/artifact/staging.h"

namespace jaco::env {

// Implements TaskStorage::Fetch. This call blocks.
absl::Status FetchArtifact(const std::string& allocation_dir,
                           const std::string& task, const ArtifactSpec& spec,
                           Staging& staging);

}  // namespace jaco::env

#endif  // JACO_JOBS_STORAGE_ARTIFACT_FETCH_H_
