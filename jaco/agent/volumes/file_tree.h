// Operations on directory trees whose contents are not trusted. None of them
// follows a symlink.

#ifndef JACO_AGENT_VOLUMES_FILE_TREE_H_
#define JACO_AGENT_VOLUMES_FILE_TREE_H_

#include <sys/stat.h>

#include <cstddef>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

inline constexpr size_t kTreeDepthMax = 256;

// The components of a path below an allocation's directory.
using AllocPath = std::vector<std::string>;

// Resolves a path that is relative to the directory of `task`. Fails with
// kInvalidArgument unless the result is in that directory or in alloc/.
absl::StatusOr<AllocPath> ResolveTaskPath(const std::string& task,
                                          absl::string_view path);

// Opens the directory `path` below the allocation's directory `top`.
absl::StatusOr<env::Descriptor> OpenAllocPath(const std::string& top,
                                              const AllocPath& path);
// Also creates missing directories, with the modes that `Processes` uses.
absl::StatusOr<env::Descriptor> MakeAllocPath(const std::string& top,
                                              const AllocPath& path);

struct TreeEntry {
  int parent = -1;
  std::string name;
  size_t depth = 0;  // 0 for the entries of the top directory.
  struct stat info = {};
};
// Visits everything below `directory`, parents first, until the first error.
// Fails if the tree is deeper than kTreeDepthMax.
absl::Status WalkTree(int directory,
                      absl::FunctionRef<absl::Status(const TreeEntry&)> visit,
                      size_t depth = 0);

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_FILE_TREE_H_
