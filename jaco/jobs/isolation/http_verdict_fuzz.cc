// Fuzzes the parser of health check responses, because a task may respond with
// arbitrary bytes.

#include <cstddef>
#include <cstdint>

#include "jaco/base/check.h"
#include "jaco/jobs/isolation/http_verdict.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  const auto whole = jaco::env::HttpProbeResult(text);
  if (const auto early = jaco::env::HttpProbeResult(text.substr(0, size / 2))) {
    JACO_CHECK(whole && whole->passed == early->passed);
  }
  return 0;
}
