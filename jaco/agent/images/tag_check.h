// Asks a registry which image a name stands for. Docker Hub counts each GET of
// a manifest as a pull, but not a HEAD, which skopeo cannot send.

#ifndef JACO_AGENT_IMAGES_TAG_CHECK_H_
#define JACO_AGENT_IMAGES_TAG_CHECK_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/agent/images/image_source.h"

namespace jaco::agent {

// Returns the digest of the source's index or manifest. Uses curl and HEAD if
// that works, and skopeo otherwise. Blocks, and returns the errors of RunTool.
absl::StatusOr<std::string> CurrentDigestOf(const ImageSource& source);

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_TAG_CHECK_H_
