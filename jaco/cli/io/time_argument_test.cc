#include "jaco/cli/io/time_argument.h"

#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

TEST(TimeArgumentTest, DaysBecomeHours) {
  EXPECT_EQ(TimeForServer("1d"), "24h");
  EXPECT_EQ(TimeForServer("1w2d3h30m"), "168h48h3h30m");
  EXPECT_EQ(TimeForServer("1.5d0.5h"), "129600s0.5h");
  EXPECT_EQ(TimeForServer("1h30m"), "1h30m");
  EXPECT_EQ(TimeForServer("2026-01-02"), "2026-01-02T00:00:00Z");
  EXPECT_EQ(TimeForServer("2026-01-02T15:04:05Z"), "2026-01-02T15:04:05Z");
  for (const char* other : {"", "soon", "d", "wd", "12"}) {
    EXPECT_EQ(TimeForServer(other), other);
  }
}

TEST(TimeArgumentTest, Ends) {
  const absl::Time now = absl::UnixEpoch();
  EXPECT_EQ(*ParseExpiryTime("30d", now), now + absl::Hours(720));
  EXPECT_EQ(*ParseExpiryTime("1970-01-02", now), now + absl::Hours(24));
  EXPECT_EQ(*ParseExpiryTime("1970-01-01T01:00:00Z", now),
            now + absl::Hours(1));
  for (const char* bad : {"", "soon", "0d", "-1h", "30", "inf", "99999999d"}) {
    EXPECT_FALSE(ParseExpiryTime(bad, now).ok()) << bad;
  }
}

}  // namespace
}  // namespace jaco::cmd
