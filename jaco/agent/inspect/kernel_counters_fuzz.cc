// Fuzzes the parsers of /proc and cgroups, because a task chooses its own name.

#include <cstddef>
#include <cstdint>

#include "jaco/agent/inspect/kernel_counters.h"
#include "jaco/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace agent = jaco::agent;
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  agent::TaskCounters counters;
  agent::AddProcessStat(text, counters);
  for (const char* file : agent::kCgroupCounterFiles)
    agent::ParseCgroupFile(file, text, counters);
  JACO_CHECK(agent::ParseCoreTicks(text).size() <= size);
  jaco::inspect::NodeUsage usage;
  agent::ParseMemoryInfo(text, usage);
  JACO_CHECK(usage.memory_used_bytes() <= usage.memory_total_bytes());
  return 0;
}
