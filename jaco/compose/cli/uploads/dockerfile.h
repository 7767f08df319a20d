// Finds the instructions for which buildah silently builds another image than
// Docker's BuildKit would.

#ifndef JACO_COMPOSE_CLI_UPLOADS_DOCKERFILE_H_
#define JACO_COMPOSE_CLI_UPLOADS_DOCKERFILE_H_

#include "absl/strings/string_view.h"

namespace jaco::compose::cli {

struct DockerfileHazards {
  // buildah takes such a RUN from its cache although the files have changed.
  bool has_bind_mount = false;
  // buildah discards what a RUN writes to a VOLUME.
  bool runs_after_volume = false;
};

DockerfileHazards FindDockerfileHazards(absl::string_view text);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_UPLOADS_DOCKERFILE_H_
