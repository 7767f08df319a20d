// Fuzzes the readers of what hosts print, of SSH destinations and of
// SHA256SUMS.

#include <cstddef>
#include <cstdint>

#include "jaco/base/check.h"
#include "jaco/cluster/cli/ssh/host_package.h"
#include "jaco/cluster/cli/ssh/host_report.h"
#include "jaco/cluster/cli/ssh/ssh_host.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  const jaco::cmd::HostReport report(text);
  jaco::cmd::CheckHostSystem(report).IgnoreError();
  if (!jaco::cmd::MemberClusterId(report).empty()) {
    JACO_CHECK(!jaco::cmd::CheckHostIsFree(report, "").ok());
  }
  jaco::cmd::WhyClusterIsUnhealthy(report);
  jaco::cmd::BrokenParts(report);
  for (const auto& entry : jaco::cmd::ParseChecksums(text)) {
    JACO_CHECK(entry.second.size() == 64);
  }
  if (const auto argument = jaco::cmd::ParseSshDestination(text);
      argument.ok()) {
    JACO_CHECK(!argument->starts_with('-'));
    JACO_CHECK(argument->find_first_of(" \t\n'\"`$\\;&|<>(){}%*") ==
               std::string::npos);
  }
  return 0;
}
