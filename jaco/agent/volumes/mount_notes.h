// Notices a disk that is no longer mounted. Its mount point is then an empty
// directory, or has the older files that the disk has hidden.

#ifndef JACO_AGENT_VOLUMES_MOUNT_NOTES_H_
#define JACO_AGENT_VOLUMES_MOUNT_NOTES_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/agent/volumes/storage_options.h"

namespace jaco::agent {

// These two note the mount point of the directory, if it has a disk of its own.
// They fail if the one that was noted earlier is no longer a mount point.
absl::Status CheckDiskOfVolumes(const StorageOptions& options);
absl::Status CheckDiskOfVolume(const StorageOptions& options,
                               const std::string& id);

std::string MountNoteOf(const StorageOptions& options, const std::string& id);

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_MOUNT_NOTES_H_
