#include "jaco/kv/service/retention.h"

#include <gtest/gtest.h>

#include "jaco/base/time.h"

namespace jaco::server {
namespace {

Instant At(int64_t seconds) { return Instant() + Seconds(seconds); }

TEST(RetentionTest, KeepsAllUnlessToldOtherwise) {
  Retention retention;
  EXPECT_TRUE(retention.KeepsAll());
  EXPECT_EQ(retention.Look(7, At(1'000'000)), 0);
}

TEST(RetentionTest, ARevisionIsOldOnceItWasSeenLongAgo) {
  Retention retention({.time = Seconds(100)});
  EXPECT_EQ(retention.Interval(), Seconds(10));
  EXPECT_EQ(retention.Look(5, At(1000)), 0);
  EXPECT_EQ(retention.Look(8, At(1010)), 0);
  EXPECT_EQ(retention.Look(9, At(1099)), 0);
  EXPECT_EQ(retention.Look(9, At(1100)), 5);
  EXPECT_EQ(retention.Look(9, At(1109)), 5);
  EXPECT_EQ(retention.Look(9, At(1110)), 8);
  EXPECT_EQ(retention.Look(9, At(5000)), 9);
  // Nothing was written in between, so 9 was the latest revision until now.
  EXPECT_EQ(retention.Look(10, At(5001)), 9);
}

// A server that has just started sampling does not know how old the history is.
TEST(RetentionTest, FirstCheckCompactsNothing) {
  Retention retention({.time = Seconds(100)});
  EXPECT_EQ(retention.Look(1'000'000, At(1'000'000)), 0);
}

TEST(RetentionTest, RestoresOnlyIntactSamplesOfTheSameHistory) {
  Retention before({.time = Seconds(100)});
  before.Look(5, At(1000));
  std::string bytes = before.Encode("one", At(1070));
  const auto oldest = [&](const char* history, int64_t seconds) {
    Retention after({.time = Seconds(100)});
    after.Restore(bytes, history, At(0));
    return after.Look(9, At(seconds));
  };
  EXPECT_EQ(oldest("one", 29), 0);
  EXPECT_EQ(oldest("one", 30), 5);
  EXPECT_EQ(oldest("two", 30), 0);
  for (char& byte : bytes) {
    byte ^= 2;
    EXPECT_EQ(oldest("one", 30), 0);
    byte ^= 2;
  }
}

TEST(RetentionTest, LongRetentionsAreLookedAtRarely) {
  EXPECT_EQ(Retention({.time = Seconds(86'400)}).Interval(), Seconds(360));
  EXPECT_EQ(Retention({.time = Seconds(36'000'000)}).Interval(),
            Seconds(36'000));
}

TEST(RetentionTest, ACountOfRevisionsHasNoAge) {
  Retention retention({.time = Seconds(100), .revisions = 10});
  EXPECT_EQ(retention.Look(8, At(1)), 0);
  EXPECT_EQ(retention.Look(25, At(1)), 15);
}

}  // namespace
}  // namespace jaco::server
