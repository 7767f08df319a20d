// The input is the specification of a volume.

#include <cstddef>
#include <cstdint>

#include "jaco/jobs/cli/volume_spec.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jaco::jobs::cli::VolumeSpecToJson("fuzz",
                                    {reinterpret_cast<const char*>(data), size})
      .IgnoreError();
  return 0;
}
