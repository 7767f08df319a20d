#include "jaco/agent/inspect/kernel_counters.h"

#include <gtest/gtest.h>
#include <unistd.h>

namespace jaco::agent {
namespace {

TEST(KernelCountersTest, BothCgroupVersionsGiveTheSameUnits) {
  TaskCounters v1, v2;
  ParseCgroupFile("cpuacct.stat", "user 3\nsystem 2\n", v1);
  ParseCgroupFile("cpu.stat", "nr_throttled 1\nthrottled_time 7000\n", v1);
  ParseCgroupFile("memory.usage_in_bytes", "900\n", v1);
  ParseCgroupFile("memory.stat",
                  "mapped_file 1\ninactive_file 2\ntotal_cache 500\n"
                  "total_rss 400\ntotal_inactive_file 300\n",
                  v1);
  ParseCgroupFile("cpu.stat",
                  "user_usec 30000\nsystem_usec 20000\nthrottled_usec 7\n", v2);
  ParseCgroupFile("memory.current", "900\n", v2);
  ParseCgroupFile("memory.stat", "anon 400\ninactive_file 300\nfile 500\n", v2);
  for (const TaskCounters& counters : {v1, v2}) {
    EXPECT_EQ(counters.user_us, 30'000U);
    EXPECT_EQ(counters.system_us, 20'000U);
    EXPECT_EQ(counters.throttled_ns, 7'000U);
    EXPECT_EQ(counters.charged_bytes, 900U);
    EXPECT_EQ(counters.rss_bytes, 400U);
    EXPECT_EQ(counters.cache_bytes, 500U);
    EXPECT_EQ(counters.inactive_cache_bytes, 300U);
  }
}

TEST(KernelCountersTest, AProcessNameDoesNotShiftTheFields) {
  TaskCounters counters;
  AddProcessStat("7 (a) 1 (b) S 1 7 7 0 -1 0 0 0 0 0 1 2 3 4 20 0 1 0 9 9 5 0",
                 counters);
  AddProcessStat("", counters);
  EXPECT_EQ(counters.user_us, 40'000U);
  EXPECT_EQ(counters.system_us, 60'000U);
  EXPECT_EQ(counters.rss_bytes, uint64_t{5} * getpagesize());
}

TEST(KernelCountersTest, ReadsTheNode) {
  const auto cores = ParseCoreTicks("cpu  9 9 9 9\ncpu3 1 2 3 4 5 6 7 8 9 9\n");
  ASSERT_EQ(cores.size(), 1U);
  EXPECT_EQ(cores.at(3).user, 3U);
  EXPECT_EQ(cores.at(3).system, 16U);
  EXPECT_EQ(cores.at(3).total, 36U);
  inspect::NodeUsage usage;
  ParseMemoryInfo("MemTotal:  8 kB\nMemFree: 1 kB\nMemAvailable: 3 kB\n",
                  usage);
  EXPECT_EQ(usage.memory_used_bytes(), 5U << 10);
}

}  // namespace
}  // namespace jaco::agent
