// Creates and deletes the directories of volumes in `parent`. The calls block
// and must not overlap. After a crash, a volume is either complete or absent.

#ifndef JACO_JOBS_STORAGE_VOLUME_DIRS_H_
#define JACO_JOBS_STORAGE_VOLUME_DIRS_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/env/task_storage.h"

namespace jaco::env {

absl::Status MakeVolumeDir(const std::string& parent, const VolumeSpec& volume);
absl::Status DeleteVolumeDir(const std::string& parent, const std::string& id);

}  // namespace jaco::env

#endif  // JACO_JOBS_STORAGE_VOLUME_DIRS_H_
