// Fuzzes the pages of merged logs, and the arguments for times and ports.

#include <cstddef>
#include <cstdint>
#include <string>

#include "jaco/base/check.h"
#include "jaco/jobs/cli/exec_forward.h"
#include "jaco/jobs/cli/log_flags.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace cli = jaco::jobs::cli;
  const std::string text(reinterpret_cast<const char*>(data), size);
  cli::OrderedLog log("id", "task", {});
  log.TakePage(text);
  log.TakePage(text);
  log.Finish();
  for (const cli::LogLine& line : log.lines()) {
    JACO_CHECK(line.text.size() <= cli::kLogLineBytesMax);
    JACO_CHECK(line.text.find('\n') == std::string::npos);
  }
  cli::ParseLogTime(text, absl::UnixEpoch(), absl::UTCTimeZone());
  if (const auto mapping = cli::ParsePortMapping(text))
    JACO_CHECK(!mapping->remote.empty());
  return 0;
}
