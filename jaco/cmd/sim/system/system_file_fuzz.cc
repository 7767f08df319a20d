// Input: a system file.

#include <cstddef>
#include <cstdint>
#include <string>

#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/cmd/sim/system/system_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const jaco::compose::Workstation workstation{
      .read = [data,
               size](const std::string& path) -> absl::StatusOr<std::string> {
        if (path == "system.yaml") return std::string(data, data + size);
        return jaco::MakeError(jaco::ErrorCode::kNotFound, "no such file");
      },
      .kind_of =
          [](const std::string&) { return jaco::compose::PathKind::kFile; }};
  const auto system = jaco::sim::LoadSystem("system.yaml", workstation);
  JACO_CHECK(jaco::IsUtf8(system.status().message()));
  if (!system.ok()) return 0;
  JACO_CHECK(system->servers() > 0 && system->services.back().is_client);
  for (const auto& service : system->services)
    JACO_CHECK(!service.guest.command.empty());
  return 0;
}
