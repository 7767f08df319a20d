// Parses the CPU and memory counters of /proc and of cgroups v1 and v2.

#ifndef JACO_AGENT_INSPECT_KERNEL_COUNTERS_H_
#define JACO_AGENT_INSPECT_KERNEL_COUNTERS_H_

#include <cstdint>
#include <map>

#include "absl/strings/string_view.h"
#include "jaco/jobs/inspect/inspect.pb.h"

namespace jaco::agent {

struct TaskCounters {
  uint64_t user_us = 0;
  uint64_t system_us = 0;
  uint64_t throttled_periods = 0;
  uint64_t throttled_ns = 0;
  uint64_t charged_bytes = 0;  // Includes all of the page cache.
  uint64_t inactive_cache_bytes = 0;
  uint64_t cache_bytes = 0;
  uint64_t rss_bytes = 0;
  uint64_t swap_bytes = 0;
};

inline constexpr const char* kCgroupCounterFiles[] = {
    "cpu.stat",       "cpuacct.stat",        "memory.stat",
    "memory.current", "memory.swap.current", "memory.usage_in_bytes"};

// Sets the counters that `file`, one of kCgroupCounterFiles, contains.
void ParseCgroupFile(absl::string_view file, absl::string_view text,
                     TaskCounters& counters);
// Adds a process, and the children that it has reaped, from /proc/PID/stat.
void AddProcessStat(absl::string_view text, TaskCounters& counters);

struct CoreTicks {
  uint64_t user = 0;
  uint64_t system = 0;
  uint64_t total = 0;
};
// Returns the times in /proc/stat by core number.
std::map<uint32_t, CoreTicks> ParseCoreTicks(absl::string_view text);
// Sets the memory fields from /proc/meminfo.
void ParseMemoryInfo(absl::string_view text, inspect::NodeUsage& usage);

// Returns `a - b`, or 0 if that is negative.
inline uint64_t Excess(uint64_t a, uint64_t b) { return a > b ? a - b : 0; }

}  // namespace jaco::agent

#endif  // JACO_AGENT_INSPECT_KERNEL_COUNTERS_H_
