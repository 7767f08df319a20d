// The cache of images that a host has pulled. Each image is an OCI layout in a
// directory under ROOT/image-cache. The directory is locked shared while it is
// unpacked and exclusively while it is changed. Its mtime is the time of last
// use.

#ifndef JACO_JOBS_RUNTIME_IMAGE_CACHE_H_
#define JACO_JOBS_RUNTIME_IMAGE_CACHE_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/jobs/runtime/task_protocol.h"

namespace jaco::env {

// Unpacks the image of `launch_spec` into `rootfs`, which must not exist, using
// skopeo and umoci. Returns the image's configuration as JSON. If
// `refresh_latest` is set and the registry responds, a cached `latest` image is
// pulled again. `scratch` must be an empty directory. kUnavailable means that a
// retry may succeed. Blocks.
absl::StatusOr<std::string> UnpackImage(const LaunchSpec& launch_spec,
                                        bool refresh_latest,
                                        const std::string& rootfs,
                                        const std::string& scratch);

}  // namespace jaco::env

#endif  // JACO_JOBS_RUNTIME_IMAGE_CACHE_H_
