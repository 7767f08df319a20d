// The files of an unpacked image. Links and ".." are followed as its task would
// follow them, so they never lead out of `root`.

#ifndef JACO_ENV_POSIX_IMAGE_ROOT_H_
#define JACO_ENV_POSIX_IMAGE_ROOT_H_

#include <sys/types.h>

#include <cstddef>
#include <string>

namespace jaco::env {

// The first `bytes_max` bytes of a regular file; empty for anything else.
std::string ReadInRoot(const std::string& root, const std::string& path,
                       size_t bytes_max);

// Makes the directories of `path` that are missing, for this user and group, as
// far as it can.
void MakeDirectoriesInRoot(const std::string& root, const std::string& path,
                           uid_t uid, gid_t gid);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_IMAGE_ROOT_H_
