// Reads the files of an allocation, whose tasks may change them at any time.

#ifndef JACO_AGENT_INSPECT_ALLOC_FILES_H_
#define JACO_AGENT_INSPECT_ALLOC_FILES_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/jobs/inspect/inspect.pb.h"

namespace jaco::agent {

inline constexpr int kListedFilesMax = 10'000;
// The maximum size of a listing or a chunk. It fits in an agent's call.
inline constexpr uint32_t kFileReplyBytesMax = 900 << 10;

// `top` is the allocation's directory, and paths are relative to it even with a
// leading slash. These functions block. They fail with not_found for a missing
// file, and with validation_failed for a path that leaves `top`, crosses a
// mount point, or enters the secrets/ or private/ directory of a task.
absl::StatusOr<inspect::Listing> ListAllocFiles(const std::string& top,
                                                const std::string& path);
absl::StatusOr<inspect::FileInfo> StatAllocFile(const std::string& top,
                                                const std::string& path);
// Also fails for anything but a regular file, without opening it.
absl::StatusOr<inspect::FileChunk> ReadAllocFile(const std::string& top,
                                                 const inspect::FileRead& read);

}  // namespace jaco::agent

#endif  // JACO_AGENT_INSPECT_ALLOC_FILES_H_
