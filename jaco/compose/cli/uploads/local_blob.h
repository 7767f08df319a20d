// Data on the client's disk that is ready to be uploaded.

#ifndef JACO_COMPOSE_CLI_UPLOADS_LOCAL_BLOB_H_
#define JACO_COMPOSE_CLI_UPLOADS_LOCAL_BLOB_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/cli/cli_world.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::compose::cli {

struct LocalBlob {
  // A deleted file, so that an interrupted upload leaves nothing behind.
  env::Descriptor file;
  uint64_t bytes = 0;
  std::string digest;
  std::string label;  // Tells the user what the blob is.
};

// Computes the size and digest of `file`. Fails with too_large if the cluster
// would not accept the blob.
absl::StatusOr<LocalBlob> MakeLocalBlob(env::Descriptor file,
                                        std::string label);

// Returns a template for mkstemp or mkdtemp, in $TMPDIR or else in /var/tmp.
std::string ScratchPattern(const cmd::CliWorld& world);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_UPLOADS_LOCAL_BLOB_H_
