#ifndef JACO_ENV_POSIX_SOCKET_PLACE_H_
#define JACO_ENV_POSIX_SOCKET_PLACE_H_

#include <string>

#include "absl/status/status.h"

namespace jaco::env {

// The result is an error when there is nothing at `path`, or when any user of
// the host could have put it there. A directory on the way that all may write
// has to be sticky, as /tmp is, and its entry root's or this user's.
absl::Status CheckSocketPlace(const std::string& path);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_SOCKET_PLACE_H_
