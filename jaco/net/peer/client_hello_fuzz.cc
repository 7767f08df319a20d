// Input: the first bytes of a connection to a shared port.

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/net/peer/client_hello.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto whole = jaco::net::ClassifyClientHello(bytes);
  const auto half = jaco::net::ClassifyClientHello(bytes.substr(0, size / 2));
  // The result must not depend on how the bytes arrive.
  JACO_CHECK(!half.has_value() || half == whole);
  return 0;
}
