#include <cstddef>
#include <cstdint>

#include "jaco/agent/container/cdi_registry.h"
#include "jaco/agent/container/cdi_spec.h"
#include "jaco/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  for (const char* path : {"spec.json", "spec.yaml"}) {
    const auto spec = jaco::agent::ParseCdiSpec(
        path, {reinterpret_cast<const char*>(data), size});
    if (!spec.ok()) continue;
    for (const auto& [name, device] : spec->devices) {
      JACO_CHECK(jaco::agent::IsCdiName(name));
      for (const auto& hook : device.edits.hooks) {
        JACO_CHECK(hook.path.starts_with("/"));
      }
    }
  }
  return 0;
}
