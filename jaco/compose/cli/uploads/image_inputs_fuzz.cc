// The input is a Dockerfile or the name of an image.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "jaco/base/check.h"
#include "jaco/compose/cli/docker_config.h"
#include "jaco/compose/cli/uploads/dockerfile.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  JACO_CHECK(
      !absl::StrContains(jaco::compose::cli::RegistryOfImage(text), '/'));
  // No text hides a later instruction.
  JACO_CHECK(jaco::compose::cli::FindDockerfileHazards(
                 text + "\nx\nRUN --mount=dst=. a")
                 .has_bind_mount);
  return 0;
}
