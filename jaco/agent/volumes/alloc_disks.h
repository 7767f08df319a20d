#ifndef JACO_AGENT_VOLUMES_ALLOC_DISKS_H_
#define JACO_AGENT_VOLUMES_ALLOC_DISKS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/env/task_storage.h"

namespace jaco::agent {

// Implements the TaskStorage functions of the same names. The calls block and
// must not overlap. Allocation names must be valid directory names.
class AllocDisks {
 public:
  explicit AllocDisks(std::string root) : root_(std::move(root)) {}

  absl::Status TakeOver(const std::string& from, const std::string& to,
                        const std::vector<std::string>& tasks) const;
  absl::StatusOr<DiskChunk> Export(const std::string& allocation,
                                   const std::vector<std::string>& tasks,
                                   uint64_t offset, size_t bytes_max) const;
  absl::Status Import(const std::string& allocation,
                      const DiskChunk& chunk) const;

  // Makes long calls fail soon. May be called on any thread.
  void Cancel() { cancelled_ = true; }

 private:
  std::string FilesOf(const std::string& allocation) const;
  // Returns the allocation's directory that is hidden from tasks.
  std::string RecordsOf(const std::string& allocation) const;
  absl::Status Pack(const std::string& allocation,
                    const std::vector<std::string>& tasks) const;
  absl::Status Unpack(const std::string& allocation) const;
  absl::Status Tar(const std::string& directory,
                   std::vector<std::string> arguments) const;

  const std::string root_;
  std::atomic<bool> cancelled_ = false;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_ALLOC_DISKS_H_
