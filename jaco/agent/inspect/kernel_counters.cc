#include "jaco/agent/inspect/kernel_counters.h"

#include <unistd.h>

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::agent {
namespace {

// Linux reports ticks of USER_HZ, which is 100.
constexpr uint64_t kTickMicroseconds = 10'000;

struct CgroupCounter {
  absl::string_view file;
  absl::string_view key;  // Empty if the file is one number.
  uint64_t TaskCounters::*field;
  uint64_t factor = 1;
};
constexpr CgroupCounter kCgroupCounters[] = {
    {"cpu.stat", "nr_throttled ", &TaskCounters::throttled_periods},
    // Version 2.
    {"cpu.stat", "user_usec ", &TaskCounters::user_us},
    {"cpu.stat", "system_usec ", &TaskCounters::system_us},
    {"cpu.stat", "throttled_usec ", &TaskCounters::throttled_ns, 1000},
    {"memory.current", "", &TaskCounters::charged_bytes},
    {"memory.swap.current", "", &TaskCounters::swap_bytes},
    {"memory.stat", "anon ", &TaskCounters::rss_bytes},
    {"memory.stat", "file ", &TaskCounters::cache_bytes},
    {"memory.stat", "inactive_file ", &TaskCounters::inactive_cache_bytes},
    // Version 1.
    {"cpuacct.stat", "user ", &TaskCounters::user_us, kTickMicroseconds},
    {"cpuacct.stat", "system ", &TaskCounters::system_us, kTickMicroseconds},
    {"cpu.stat", "throttled_time ", &TaskCounters::throttled_ns},
    {"memory.usage_in_bytes", "", &TaskCounters::charged_bytes},
    {"memory.stat", "total_rss ", &TaskCounters::rss_bytes},
    {"memory.stat", "total_cache ", &TaskCounters::cache_bytes},
    {"memory.stat", "total_swap ", &TaskCounters::swap_bytes},
    {"memory.stat", "total_inactive_file ",
     &TaskCounters::inactive_cache_bytes},
};

// Reads the number in the first line that starts with `key`.
bool FindNumber(absl::string_view text, absl::string_view key,
                uint64_t* number) {
  size_t at = text.find(key);
  while (at != absl::string_view::npos && at > 0 && text[at - 1] != '\n')
    at = text.find(key, at + 1);
  if (at == absl::string_view::npos) return false;
  text.remove_prefix(at + key.size());
  return absl::SimpleAtoi(
      absl::StripSuffix(text.substr(0, text.find('\n')), "kB"), number);
}

// Returns the first `count` words, with 0 for those that are not numbers.
std::vector<uint64_t> FirstNumbers(absl::string_view text, size_t count) {
  std::vector<uint64_t> numbers(count);
  size_t i = 0;
  for (const absl::string_view word :
       absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    if (!absl::SimpleAtoi(word, &numbers[i])) numbers[i] = 0;
    if (++i == count) break;
  }
  return numbers;
}

}  // namespace

void ParseCgroupFile(absl::string_view file, absl::string_view text,
                     TaskCounters& counters) {
  for (const CgroupCounter& counter : kCgroupCounters) {
    uint64_t number = 0;
    if (counter.file == file && FindNumber(text, counter.key, &number))
      counters.*counter.field = number * counter.factor;
  }
}

void AddProcessStat(absl::string_view text, TaskCounters& counters) {
  // Positions after the command name, which may itself contain parentheses.
  enum { kUser = 11, kSystem, kChildUser, kChildSystem, kResidentPages = 21 };
  const auto fields =
      FirstNumbers(text.substr(text.rfind(')') + 1), kResidentPages + 1);
  counters.user_us += (fields[kUser] + fields[kChildUser]) * kTickMicroseconds;
  counters.system_us +=
      (fields[kSystem] + fields[kChildSystem]) * kTickMicroseconds;
  counters.rss_bytes += fields[kResidentPages] * getpagesize();
  counters.charged_bytes = counters.rss_bytes;
}

std::map<uint32_t, CoreTicks> ParseCoreTicks(absl::string_view text) {
  enum { kCore, kUser, kNice, kSystem, kIdle, kWait, kIrq, kSoftIrq, kSteal };
  std::map<uint32_t, CoreTicks> cores;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    if (!absl::ConsumePrefix(&line, "cpu") || line.empty() || line[0] == ' ')
      continue;
    const auto fields = FirstNumbers(line, kSteal + 1);
    CoreTicks& core = cores[static_cast<uint32_t>(fields[kCore])];
    core.user = fields[kUser] + fields[kNice];
    core.system = fields[kSystem] + fields[kIrq] + fields[kSoftIrq];
    core.total = core.user + core.system + fields[kIdle] + fields[kWait] +
                 fields[kSteal];
  }
  return cores;
}

void ParseMemoryInfo(absl::string_view text, inspect::NodeUsage& usage) {
  const auto bytes = [text](absl::string_view key) {
    uint64_t kib = 0;
    return FindNumber(text, key, &kib) ? kib << 10 : 0;
  };
  usage.set_memory_total_bytes(bytes("MemTotal:"));
  usage.set_memory_available_bytes(bytes("MemAvailable:"));
  usage.set_memory_free_bytes(bytes("MemFree:"));
  usage.set_memory_used_bytes(
      Excess(usage.memory_total_bytes(), usage.memory_available_bytes()));
}

}  // namespace jaco::agent
