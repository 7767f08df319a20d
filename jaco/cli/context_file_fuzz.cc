// Fuzzes the parser of the context file, which users may edit.

#include <cstddef>
#include <cstdint>

#include "jaco/base/check.h"
#include "jaco/cli/context_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto file = jaco::cmd::ParseContextFile(
      absl::string_view(reinterpret_cast<const char*>(data), size));
  if (!file.ok()) return 0;
  const auto again =
      jaco::cmd::ParseContextFile(jaco::cmd::FormatContextFile(*file));
  JACO_CHECK(again.ok() && *again == *file);
  return 0;
}
