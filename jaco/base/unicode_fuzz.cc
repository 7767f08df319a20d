// The input is the contents of a file that is expected to be text.

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/unicode.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto text = jaco::DecodeText(
      absl::string_view(reinterpret_cast<const char*>(data), size));
  if (!text.ok()) return 0;
  JACO_CHECK(jaco::CountCharacters(*text) <= text->size());
  const std::string composed = jaco::ComposeText(*text);
  JACO_CHECK(jaco::ComposeText(composed) == composed);
  return 0;
}
