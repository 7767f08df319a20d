#ifndef JACO_COMPOSE_CLI_UPLOADS_IMAGE_BUILD_H_
#define JACO_COMPOSE_CLI_UPLOADS_IMAGE_BUILD_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/cli/cli_world.h"
#include "jaco/compose/cli/uploads/local_blob.h"
#include "jaco/compose/inputs.h"

namespace jaco::compose::cli {

// Builds an image with buildah, whose output goes to the standard error of this
// process. Returns the image's manifest, configuration and compressed layers.
// An unchanged build gives the same blobs as long as buildah has its cache.
absl::StatusOr<std::vector<LocalBlob>> BuildImage(const cmd::CliWorld& world,
                                                  const ComposeBuild& build);

// Returns the same for an earlier build, whose configuration has the digest
// `id`. Fails if buildah no longer has it.
absl::StatusOr<std::vector<LocalBlob>> ReadBuiltImage(
    const cmd::CliWorld& world, const ComposeBuild& build,
    const std::string& id);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_UPLOADS_IMAGE_BUILD_H_
