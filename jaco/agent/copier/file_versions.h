// Finds the files that have changed since a copy was made. Size and mtime,
// which rsync compares, miss writes within one clock tick, restored mtimes,
// swapped directories, and writes through mmap to pages that are already dirty.

#ifndef JACO_AGENT_COPIER_FILE_VERSIONS_H_
#define JACO_AGENT_COPIER_FILE_VERSIONS_H_

#include <sys/stat.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/base/time.h"

namespace jaco::agent::copier {

// A file is settled if it was last changed this long before a flush.
inline constexpr Duration kSettleTime = Seconds(2);

// Returns true if the file system of `path` is known to set a precise ctime
// whenever a clean page is written. Files elsewhere are never settled.
bool HasReliableCtime(const std::string& path);

// Writes back all dirty pages. Returns `settled_ns` for ListFiles.
absl::StatusOr<int64_t> FlushVolumes(const std::vector<std::string>& paths);

struct ListedFile {
  FileEntry entry;
  int parent = -1;
  std::string name;
  struct stat info = {};
};

// Visits the directory `path` and everything in it, until the first error.
// Follows no symlink, and skips files that vanish.
absl::Status ListFiles(
    const std::string& path, int64_t settled_ns,
    absl::FunctionRef<absl::Status(const ListedFile&)> visit);

// Returns a hash of the versions of all files in these directories.
absl::StatusOr<uint64_t> DigestOf(const std::vector<std::string>& paths);

// The settled versions that a copy holds.
class VersionSet {
 public:
  VersionSet() = default;
  explicit VersionSet(std::vector<uint64_t> versions);

  // A missing or corrupt file only makes more files count as changed.
  static VersionSet Load(const std::string& path);
  void Save(const std::string& path) const;

  bool Has(uint64_t version) const;

 private:
  std::vector<uint64_t> versions_;
};

// Makes sure that rsync does not take the file in the directory `copy` for
// `changed`, and modifies no inode that has other links. If `in_place`, also
// makes the file safe to overwrite. Returns the disk space that it had.
absl::StatusOr<uint64_t> InvalidateCopy(const std::string& copy,
                                        const FileEntry& changed,
                                        bool in_place);

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_FILE_VERSIONS_H_
