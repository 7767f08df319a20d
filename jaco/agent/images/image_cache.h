// The cache of packed images, for hosts and images that cannot use the image
// store (image_store.h). Older agents keep all their images here. Each image is
// an OCI layout in a directory under ROOT/image-cache. The directory is locked
// shared while it is read and exclusively while it is changed. Its mtime is the
// time of last use. All functions block.

#ifndef JACO_AGENT_IMAGES_IMAGE_CACHE_H_
#define JACO_AGENT_IMAGES_IMAGE_CACHE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/images/image_source.h"

namespace jaco::agent {

// Pulls an image if necessary and unpacks it with umoci into `rootfs`, which
// must not exist. `scratch` must be an empty directory. Returns the image's
// configuration as JSON, or the errors of CopyImage.
absl::StatusOr<std::string> UnpackImage(const std::string& root,
                                        const ImageSource& source,
                                        const std::string& rootfs,
                                        const std::string& scratch);

// Like UnpackImage, but only pulls.
absl::Status CacheLayout(const std::string& root, const ImageSource& source,
                         const std::string& scratch);

struct CachedLayout {
  std::string config;
  std::string digest;  // The registry's, if it is known.
  absl::Time pulled;
};
// Returns nullopt if the cache does not have the image.
std::optional<CachedLayout> FindCachedLayout(const std::string& root,
                                             const std::string& key);

// Copies a layout to another key. `scratch` must not exist.
absl::Status CopyCachedLayout(const std::string& root, const std::string& from,
                              const std::string& to,
                              const std::string& scratch);

// If the image is cached, passes its layout to `take` and deletes the layout if
// `take` succeeds. Returns the error of `take`.
absl::Status TakeCachedLayout(
    const std::string& root, const ImageSource& source,
    absl::FunctionRef<absl::Status(const ImageSource& layout)> take);

// Deletes incomplete layouts, and the least recently used ones until the cache
// fits in `bytes_max`. Layouts that are being read or written are kept, as are
// those whose keys are in `held`. Returns the remaining bytes.
uint64_t TrimCachedLayouts(const std::string& root, uint64_t bytes_max,
                           const std::map<std::string, std::string>& held);

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_IMAGE_CACHE_H_
