// Fuzzes the reading of certificates and private keys.

#include <cstddef>
#include <cstdint>

#include "absl/strings/match.h"
#include "jaco/base/check.h"
#include "jaco/jobs/certificates/key_pair.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  const auto pair = jaco::jobs::ReadKeyPair("fuzz.test", text, text);
  if (!pair.ok()) return 0;
  JACO_CHECK(!absl::StrContains(pair->chain(), "PRIVATE KEY"));
  JACO_CHECK(absl::StrContains(pair->key(), "PRIVATE KEY"));
  return 0;
}
