#ifndef JACO_ENV_POSIX_SOCKET_PATH_H_
#define JACO_ENV_POSIX_SOCKET_PATH_H_

#include <string>

#include "absl/status/status.h"

namespace jaco::env {

// Returns an error if `path` does not exist or any user of the host could have
// created it. A world-writable directory on the path must be sticky, like /tmp,
// and the entry in it must belong to root or the current user.
absl::Status CheckSocketPath(const std::string& path);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_SOCKET_PATH_H_
