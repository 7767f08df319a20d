// Access to the files of an unpacked image. Symlinks and ".." are resolved as
// the task would resolve them, so they never escape `root`.

#ifndef JACO_AGENT_IMAGES_IMAGE_ROOT_H_
#define JACO_AGENT_IMAGES_IMAGE_ROOT_H_

#include <sys/types.h>

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// Resolves `path` to an O_PATH descriptor. The file itself is not opened,
// because an image may contain device nodes. Sets errno on failure.
env::Descriptor FindInRoot(const std::string& root, const std::string& path);

// Like FindInRoot, but creates a missing directory or empty file, and its
// parents. For a dangling symlink, creates the symlink's target.
env::Descriptor MakeInRoot(const std::string& root, const std::string& path,
                           bool is_directory);

// Returns the first `bytes_max` bytes of a regular file, or an empty string if
// `path` is anything else.
std::string ReadInRoot(const std::string& root, const std::string& path,
                       size_t bytes_max);

// Creates the missing directories of `path`, owned by `uid` and `gid`. Errors
// are ignored.
void MakeDirectoriesInRoot(const std::string& root, const std::string& path,
                           uid_t uid, gid_t gid);

// Copies the directory `path` to `target`, unless it is missing or empty. The
// copy has no device nodes. It keeps setuid and setgid programs and extended
// attributes only if `is_private`, which means that users of the host cannot
// reach `target`. It is prepared at `scratch`, which only root may reach.
// Neither `scratch` nor `target` may exist. Blocks, and returns the errors of
// RunTool.
absl::Status CopyOutOfRoot(const std::string& root, const std::string& path,
                           const std::string& scratch,
                           const std::string& target, bool is_private = false);

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_IMAGE_ROOT_H_
