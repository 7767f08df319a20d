// Fills the image store with skopeo. Each pull has a containers-storage
// directory of its own, in which the stored layers appear as symlinks. skopeo
// therefore downloads and unpacks only the missing layers, and a pull that
// fails or is killed leaves the store unchanged.

#ifndef JACO_AGENT_IMAGES_IMAGE_PULL_H_
#define JACO_AGENT_IMAGES_IMAGE_PULL_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/agent/images/image_source.h"
#include "jaco/agent/images/image_store.h"

namespace jaco::agent {

// Returns an image from the store in `root`, with its layers pinned for
// `bundle`. Pulls the image if it is missing or stale. Returns kUnimplemented
// if skopeo cannot store this image as layers here, and the errors of
// CopyImage. Blocks. Call EnterMountNamespace first, because skopeo mounts.
absl::StatusOr<StoredImage> PullImage(const std::string& root,
                                      const ImageSource& source,
                                      const std::string& bundle);

// Rebuilds the uncompressed layers of a pinned image, as files in `directory`
// that are named after their digests. `outline` has the image's configuration
// and its UncompressedManifest, but no layers. Blocks and mounts like
// PullImage.
absl::Status ExportLayers(const std::string& root, const StoredImage& image,
                          const ImageSource& outline,
                          const std::string& scratch,
                          const std::string& directory);

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_IMAGE_PULL_H_
