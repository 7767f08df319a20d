// Fuzzes the parser of the labels beside volumes.

#include <cstddef>
#include <cstdint>
#include <string>

#include "jaco/agent/volumes/volume_labels.h"
#include "jaco/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const jaco::jobs::Volume label = jaco::agent::ParseVolumeLabel(
      "d", std::string(reinterpret_cast<const char*>(data), size));
  JACO_CHECK(label.directory() == "d");
  // A server must be able to read the report with the label.
  JACO_CHECK(jaco::jobs::Volume().ParseFromString(label.SerializeAsString()));
  return 0;
}
