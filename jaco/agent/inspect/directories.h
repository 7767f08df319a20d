// Traverses directories without following symlinks or entering mounts.

#ifndef JACO_AGENT_INSPECT_DIRECTORIES_H_
#define JACO_AGENT_INSPECT_DIRECTORIES_H_

#include <cstddef>

#include "absl/functional/function_ref.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// Each level of a traversal holds a file descriptor.
inline constexpr size_t kDirectoryDepthMax = 64;

// Opens one entry of `directory`. Sets errno to EXDEV for a mount point.
env::Descriptor OpenEntry(int directory, const char* name, int flags);

// Visits the entries of the directory `name` in `parent` until `visit` returns
// false. Returns false and sets errno if the directory cannot be opened.
bool ForEachEntry(
    int parent, const char* name,
    absl::FunctionRef<bool(int directory, const char* entry)> visit);

}  // namespace jaco::agent

#endif  // JACO_AGENT_INSPECT_DIRECTORIES_H_
