#include "jaco/sim/cluster/kv/history/lease_history.h"

#include <gtest/gtest.h>

namespace jaco::sim {
namespace {

constexpr Instant At(int64_t milliseconds) {
  return Instant() + Milliseconds(milliseconds);
}

TEST(LeaseHistoryTest, AnEarlyEndIsDetected) {
  LeaseHistory history(/*drift_ppm=*/0);
  Findings findings;
  history.OnTtlReported(7, Seconds(3), At(1000));
  history.OnEnded(7, At(4000), "test", findings);
  EXPECT_FALSE(findings.first().has_value());
  history.OnTtlReported(7, Seconds(3), At(2000));
  history.OnEnded(7, At(4999), "test", findings);
  ASSERT_TRUE(findings.first().has_value());
  EXPECT_EQ(findings.first()->invariant, "lease_time");
}

TEST(LeaseHistoryTest, ToleratesClockDriftWithinBound) {
  LeaseHistory history(/*drift_ppm=*/250'000);
  Findings findings;
  history.OnTtlReported(7, Seconds(5), At(0));
  history.OnEnded(7, At(4000), "test", findings);
  EXPECT_FALSE(findings.first().has_value());
  history.OnEnded(7, At(3999), "test", findings);
  EXPECT_TRUE(findings.first().has_value());
}

TEST(LeaseHistoryTest, RevokedLeasesEndAtAnyTime) {
  LeaseHistory history(/*drift_ppm=*/0);
  Findings findings;
  history.OnTtlReported(7, Seconds(3), At(0));
  history.OnRevocation(7);
  history.OnEnded(7, At(1), "test", findings);
  EXPECT_FALSE(findings.first().has_value());
}

}  // namespace
}  // namespace jaco::sim
