// The sizes of the pieces in which a disk migrates between nodes.

#ifndef JACO_JOBS_MODEL_DISK_CHUNK_H_
#define JACO_JOBS_MODEL_DISK_CHUNK_H_

#include <cstdint>

namespace jaco::jobs {

inline constexpr uint32_t kDiskChunkBytesMin = 60 << 10;
// An agent's call with this much data fits in an HTTP body of 1 MiB.
inline constexpr uint32_t kDiskChunkBytesMax = 960 << 10;

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_DISK_CHUNK_H_
