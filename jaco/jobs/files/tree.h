// Reads trees of files that a task may be changing. All functions block, and
// none follows a symlink. `at` is an open directory or AT_FDCWD.

#ifndef JACO_JOBS_FILES_TREE_H_
#define JACO_JOBS_FILES_TREE_H_

#include <sys/stat.h>

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/files/manifest.h"

namespace jaco::jobs::files {

// Gives the same result under the usual umasks, 002 and 022.
inline uint32_t PortableMode(mode_t mode) {
  return mode & ((mode & S_IWOTH) != 0 ? 0777 : 0755);
}

// Returns 32 hexadecimal digits.
std::string HashText(absl::string_view text);
// Returns the hash of a regular file. If `copy` is not -1, also writes the file
// to it, with holes for zeros. `name` is for errors.
absl::StatusOr<std::string> HashFile(int file, const std::string& name,
                                     int copy = -1);

// Returns an entry without a stamp, which is absent if there is no such file.
absl::StatusOr<Entry> ReadEntry(int at, const std::string& name);
// Returns the stamp of a directory, or an empty string.
std::string StampOfDirectory(int at, const std::string& name);

// A file or directory whose path in manifests is `scope`.
struct Tree {
  int at;
  std::string name;
  std::string scope = kContent;
  std::set<std::string> skipped = {};  // Paths as in manifests.
};

struct Location {
  env::Descriptor parent;  // Not open if it is missing or not a directory.
  std::string name;
};
// Requires that `path` is in the tree's scope, and that `tree.at` is open.
Location Locate(const Tree& tree, absl::string_view path);

struct TreeSummary {
  uint64_t entries = 0;
  uint64_t disk_bytes = 0;
  std::string stamp;  // Changes with every file outside of .git.
};
// Fails if anything is unreadable. Reads no content, and needs little memory.
absl::StatusOr<TreeSummary> Summarize(const Tree& tree);

struct ScanOptions {
  // A file is not read if it has the same stamp here.
  const Manifest* known = nullptr;
  bool everything = false;  // Includes .git, and lifts kTrackedFilesMax.
  // Gets the size on disk of each file before it is read, and may end the scan.
  std::function<absl::Status(uint64_t)> on_read = {};
};
// Leaves out sockets, pipes and devices. Fails with too_large above the limit.
absl::StatusOr<Manifest> Scan(const Tree& tree,
                              const ScanOptions& options = {});

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_TREE_H_
