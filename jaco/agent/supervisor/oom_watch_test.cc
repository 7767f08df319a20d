#include "jaco/agent/supervisor/oom_watch.h"

#include <gtest/gtest.h>
#include <sys/eventfd.h>

#include <fstream>
#include <string>

namespace jaco::agent {
namespace {

// Takes looks until their pause stops growing. Returns the time of the last.
Instant LookUntilIdle(OomWatch& watch) {
  Instant now;
  for (int i = 0; i < 10; ++i) {
    now = watch.next_look();
    EXPECT_TRUE(watch.TakeLook(now));
  }
  return now;
}

TEST(OomWatchTest, LooksEverySecondWithoutNotifications) {
  OomWatch watch;
  EXPECT_FALSE(watch.TakeLook(Instant()));
  watch.Start(::testing::TempDir() + "/missing/memory.oom_control", Instant());
  const Instant now = LookUntilIdle(watch);
  EXPECT_EQ((watch.next_look() - now).milliseconds(), 1'000);
}

TEST(OomWatchTest, ANotificationBringsTheNextLookForward) {
  const std::string cgroup = ::testing::TempDir();
  for (const char* name : {"/memory.oom_control", "/cgroup.event_control"})
    std::ofstream(cgroup + name).close();
  OomWatch watch;
  watch.Start(cgroup + "/memory.oom_control", Instant());
  const Instant now = LookUntilIdle(watch);
  EXPECT_EQ((watch.next_look() - now).milliseconds(), 10'000);

  pollfd entry = watch.Entry();
  ASSERT_EQ(eventfd_write(entry.fd, 1), 0);
  ASSERT_EQ(poll(&entry, 1, 0), 1);
  watch.OnNotified(now);
  EXPECT_EQ(watch.Entry().fd, -1);
  EXPECT_TRUE(watch.TakeLook(now + Milliseconds(250)));
  EXPECT_EQ(watch.Entry().fd, entry.fd);
  EXPECT_EQ(poll(&entry, 1, 0), 0);
}

}  // namespace
}  // namespace jaco::agent
