// Operations on the file systems that receive copies.

#ifndef JACO_AGENT_COPIER_DISK_SPACE_H_
#define JACO_AGENT_COPIER_DISK_SPACE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/copier/worker.h"

namespace jaco::agent::copier {

// Returns the space that a copy may use on the file system of `path`. That
// leaves 2 percent of the file system, or at most 1 GiB, for running tasks.
uint64_t FreeBytes(const std::string& path);

// Fails with kResourceExhausted unless more than `bytes` are free.
absl::Status CheckSpace(const Worker& worker, const std::string& path,
                        uint64_t bytes = 0);

// Makes all writes to the file system of the directory `path` durable.
absl::Status SyncDisk(const std::string& path);

// Frees the blocks of zeros in the files of a directory that nothing else uses.
// Skips the files for which that is impossible. Fails only with kCancelled.
absl::Status PunchHoles(const Worker& worker, const std::string& path);

// Moves the directory `from` over `to`, which exists throughout.
absl::Status ReplaceDirectory(const std::string& from, const std::string& to);

// Fails if the disk of the node's volumes, or that of one of these directories,
// is no longer mounted.
absl::Status CheckMounted(const Worker& worker,
                          const std::vector<std::string>& directories);

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_DISK_SPACE_H_
