#include "jaco/base/metrics.h"

#include "gtest/gtest.h"

namespace jaco {
namespace {

TEST(DurationHistogramTest, CountsByBucket) {
  DurationHistogram histogram;
  EXPECT_EQ(histogram.count(), 0u);
  EXPECT_EQ(histogram.min(), Duration());
  histogram.Add(Microseconds(100));  // Bounds are inclusive.
  histogram.Add(Microseconds(101));
  histogram.Add(Seconds(100));
  EXPECT_EQ(histogram.CountUpTo(0), 1u);
  EXPECT_EQ(histogram.CountUpTo(1), 2u);
  EXPECT_EQ(histogram.CountUpTo(DurationHistogram::kBounds.size() - 1), 2u);
  EXPECT_EQ(histogram.CountUpTo(DurationHistogram::kBounds.size()), 3u);
  EXPECT_EQ(histogram.count(), 3u);
  EXPECT_EQ(histogram.min(), Microseconds(100));
  EXPECT_EQ(histogram.max(), Seconds(100));
  EXPECT_EQ(histogram.sum(), Seconds(100) + Microseconds(201));
}

}  // namespace
}  // namespace jaco
