#include "jaco/jobs/inspect/usage_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace jaco::inspect {
namespace {

using ::testing::ElementsAre;

// Returns a sample in which both tasks of the allocation "a" use `amount`.
NodeUsage SampleAt(int64_t seconds, uint64_t amount = 1) {
  NodeUsage usage;
  usage.set_unix_ms(seconds * 1000);
  AllocationUsage& allocation = *usage.add_allocations();
  allocation.set_id("a");
  for (const char* name : {"t", "u"}) {
    TaskUsage& task = *allocation.add_tasks();
    task.set_name(name);
    task.set_cpu_mhz(amount);
    task.set_memory_bytes(amount);
  }
  return usage;
}

TEST(UsageHistoryTest, KeepsTheMeanCpuAndThePeakMemory) {
  UsageHistory history;
  history.Add(SampleAt(10, 1000), 1000);
  history.Add(SampleAt(19, 100), 9000);
  history.Add(SampleAt(35, 7), 1000);
  const History hour = history.Read("a", TIME_RANGE_HOUR);
  EXPECT_THAT(hour.total().unix_seconds(), ElementsAre(10, 30));
  EXPECT_THAT(hour.tasks(0).cpu_mhz(), ElementsAre(190U, 7U));
  EXPECT_THAT(hour.total().memory_bytes(), ElementsAre(2000U, 14U));
}

TEST(UsageHistoryTest, IsBounded) {
  UsageHistory history;
  for (int time = 0; time < 90'000; time += 10) history.Add(SampleAt(time), 1);
  EXPECT_EQ(history.Read("a", TIME_RANGE_HOUR).total().cpu_mhz_size(), 360);
  history.Retain({});
  EXPECT_FALSE(history.Read("a", TIME_RANGE_HOUR).has_total());
  EXPECT_EQ(history.Read("", TIME_RANGE_DAY).total().cpu_mhz_size(), 288);
}

TEST(UsageHistoryTest, TimesAscendAfterTheClockIsSetBack) {
  UsageHistory history;
  for (const int time : {10, 50, 20}) history.Add(SampleAt(time), 0);
  EXPECT_THAT(history.Read("", TIME_RANGE_HOUR).total().unix_seconds(),
              ElementsAre(10, 20));
}

}  // namespace
}  // namespace jaco::inspect
