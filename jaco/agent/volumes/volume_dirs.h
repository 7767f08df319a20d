// Creates and deletes the directories of volumes. The calls block and
// must not overlap. After a crash, a volume is either complete or absent.

#ifndef JACO_AGENT_VOLUMES_VOLUME_DIRS_H_
#define JACO_AGENT_VOLUMES_VOLUME_DIRS_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/agent/env/task_storage.h"
#include "jaco/agent/volumes/storage_options.h"

namespace jaco::agent {

// A volume's directory gets this prefix before its files are erased.
inline constexpr char kErasedVolumePrefix[] = ".deleted-";

// Fails if this node has had the volume and its directory is missing, or if a
// disk is no longer mounted, so that neither looks like an empty volume.
absl::Status MakeVolumeDir(const StorageOptions& options,
                           const VolumeSpec& volume);
absl::Status DeleteVolumeDir(const StorageOptions& options,
                             const std::string& id);

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_VOLUME_DIRS_H_
