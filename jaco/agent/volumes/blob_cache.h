// The verified blobs of a node, in ROOT/blobs. An allocation pins a blob with a
// hard link, so removing the allocation unpins it.

#ifndef JACO_AGENT_VOLUMES_BLOB_CACHE_H_
#define JACO_AGENT_VOLUMES_BLOB_CACHE_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/env/task_storage.h"
#include "jaco/agent/volumes/artifact/staging.h"

namespace jaco::agent {

// The methods implement those of TaskStorage. They block, and may run on
// several threads at once.
class BlobCache {
 public:
  static constexpr uint64_t kUnpinnedBytesMax = uint64_t{1} << 30;

  explicit BlobCache(std::string root) : root_(std::move(root)) {}

  absl::StatusOr<bool> Pin(const std::string& allocation,
                           const std::string& digest) const;
  absl::Status Write(const std::string& allocation, const std::string& digest,
                     const DiskChunk& chunk) const;
  absl::Status Install(const std::string& allocation, const std::string& task,
                       const UploadSpec& upload, Staging& staging) const;

  // Deletes the blobs that were unpinned first, until the other unpinned blobs
  // fit in `bytes_max`.
  void Trim(uint64_t bytes_max = kUnpinnedBytesMax) const;

 private:
  std::string CachedPath(const std::string& digest) const;
  std::string PinnedPath(const std::string& allocation,
                         const std::string& digest) const;
  // Checks both names, and creates the directories for the blob.
  absl::Status Prepare(const std::string& allocation,
                       const std::string& digest) const;
  absl::Status InstallFiles(const std::string& allocation,
                            const std::string& task, const UploadSpec& upload,
                            Staging& staging) const;
  absl::Status InstallImage(const std::string& allocation,
                            const std::string& task,
                            const UploadSpec& upload) const;

  const std::string root_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_BLOB_CACHE_H_
