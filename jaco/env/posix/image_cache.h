// The images that a host has fetched, each an OCI layout in a directory of
// ROOT/image-cache. That is locked by all who unpack it, or by one who changes
// it. Its time says when it was used last.

#ifndef JACO_ENV_POSIX_IMAGE_CACHE_H_
#define JACO_ENV_POSIX_IMAGE_CACHE_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/env/posix/task_protocol.h"

namespace jaco::env {

// Unpacks the image of `order` as `rootfs`, which does not exist, by skopeo and
// umoci. The result is the JSON of its configuration. A `latest` that is in the
// cache is fetched again if `wants_news` and its registry answers. `scratch` is
// an empty directory. kUnavailable says that another attempt may succeed. The
// call blocks.
absl::StatusOr<std::string> UnpackImage(const TaskOrder& order, bool wants_news,
                                        const std::string& rootfs,
                                        const std::string& scratch);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_IMAGE_CACHE_H_
