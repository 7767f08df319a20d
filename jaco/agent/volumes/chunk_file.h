// Reads and writes files that are transferred in chunks.

#ifndef JACO_AGENT_VOLUMES_CHUNK_FILE_H_
#define JACO_AGENT_VOLUMES_CHUNK_FILE_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/env/task_storage.h"

namespace jaco::agent {

// Both functions fail with kOutOfRange for an offset beyond the file's end.
absl::StatusOr<DiskChunk> ReadChunk(const std::string& path, uint64_t offset,
                                    size_t bytes_max);
// Creates the file if necessary. The file then ends with `chunk`.
absl::Status WriteChunk(const std::string& path, const DiskChunk& chunk);

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_CHUNK_FILE_H_
