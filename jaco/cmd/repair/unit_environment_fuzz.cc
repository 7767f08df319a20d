// Fuzzes the readers of `systemctl show` and of the environment files that it
// names. The input is both.

#include <cstddef>
#include <cstdint>
#include <string>

#include "jaco/base/check.h"
#include "jaco/cmd/repair/unit_environment.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const auto& [name, value] : jaco::cmd::VariablesOfUnit(
           text, [&text](const std::string&) { return text; })) {
    JACO_CHECK(!value.empty() && name.find('=') == std::string::npos);
  }
  return 0;
}
