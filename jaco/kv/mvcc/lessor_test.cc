#include "jaco/kv/mvcc/lessor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "jaco/base/time.h"

namespace jaco::kv {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Renewal = Lessor::Renewal;

constexpr Instant At(int64_t seconds) { return Instant() + Seconds(seconds); }

TEST(LessorTest, LeasesEndAfterTheirTimeAndNeverEarlier) {
  Lessor lessor;
  lessor.OnGranted({.id = 1, .ttl_seconds = 10}, At(0));
  lessor.OnGranted({.id = -2, .ttl_seconds = 5}, At(1));
  EXPECT_EQ(lessor.NextEnd(), At(6));
  EXPECT_THAT(lessor.TakeEnded(At(6) - Nanoseconds(1)), IsEmpty());
  EXPECT_THAT(lessor.TakeEnded(At(6)), ElementsAre(-2));
  EXPECT_THAT(lessor.TakeEnded(At(20)), ElementsAre(1));
  EXPECT_EQ(lessor.NextEnd(), Instant::Never());
}

TEST(LessorTest, KeepAliveGivesTheWholeTimeAgain) {
  Lessor lessor;
  lessor.OnGranted({.id = 1, .ttl_seconds = 10}, At(0));
  EXPECT_EQ(lessor.KeepAlive(1, At(9)), Renewal::kRenewed);
  EXPECT_EQ(lessor.TimeLeft(1, At(10)), Seconds(9));
  EXPECT_THAT(lessor.TakeEnded(At(18)), IsEmpty());
  EXPECT_EQ(lessor.KeepAlive(2, At(9)), Renewal::kUnknown);
}

TEST(LessorTest, EndingLeasesAreNotRenewed) {
  Lessor lessor;
  lessor.OnGranted({.id = 1, .ttl_seconds = 10}, At(0));
  EXPECT_THAT(lessor.TakeEnded(At(10)), ElementsAre(1));
  EXPECT_EQ(lessor.TimeLeft(1, At(10)), std::nullopt);
  EXPECT_EQ(lessor.KeepAlive(1, At(10)), Renewal::kEnding);
  EXPECT_THAT(lessor.TakeEnded(At(11)), IsEmpty()) << "proposed already";
  lessor.OnEnded(1);
  EXPECT_EQ(lessor.KeepAlive(1, At(11)), Renewal::kUnknown);
}

TEST(LessorTest, RetriesExpiriesThatWereNotProposed) {
  Lessor lessor;
  lessor.OnGranted({.id = 1, .ttl_seconds = 10}, At(0));
  lessor.OnNotProposed(lessor.TakeEnded(At(10)));
  EXPECT_EQ(lessor.NextEnd(), At(10));
  EXPECT_EQ(lessor.KeepAlive(1, At(11)), Renewal::kRenewed);
  EXPECT_EQ(lessor.NextEnd(), At(21));
}

TEST(LessorTest, SavesOnlyTheEndsOfIdleLeases) {
  Lessor lessor;
  lessor.Lead({{1, 60}, {2, 60}}, At(100), Duration(), /*clock_us=*/7);
  lessor.KeepAlive(2, At(100));
  lessor.FindIdle(At(109));
  EXPECT_FALSE(lessor.has_unsaved());
  lessor.FindIdle(At(129));
  const LeaseTimes times = lessor.TakeTimes(At(129));
  EXPECT_EQ(times.clock_us(), 29'000'007);
  ASSERT_EQ(times.ends_size(), 1);
  EXPECT_EQ(times.ends(0).id(), 1);

  Lessor next;
  next.Lead(
      {{.id = 1, .ttl_seconds = 60, .end_us = times.ends(0).end_us()}, {2, 60}},
      At(0), Seconds(1), times.clock_us());
  EXPECT_EQ(next.TimeLeft(1, At(0)), Seconds(32) + Microseconds(1));
  EXPECT_EQ(next.TimeLeft(2, At(0)), Seconds(61));
}

TEST(LessorTest, ARenewalWaitsUntilNoSavedEndCanRemain) {
  Lessor lessor;
  lessor.Lead({{1, 10}}, At(0), Duration());
  lessor.FindIdle(At(5));
  const LeaseTimes saving = lessor.TakeTimes(At(5));
  EXPECT_EQ(lessor.KeepAlive(1, At(6)), Renewal::kSaving);
  lessor.OnTimesDone(saving, /*committed=*/true, At(7));
  lessor.OnTimesDone(lessor.TakeTimes(At(7)), /*committed=*/false, At(12));
  EXPECT_EQ(lessor.KeepAlive(1, At(12)), Renewal::kSaving);
  EXPECT_THAT(lessor.TakeEnded(At(12)), IsEmpty());
  lessor.OnTimesDone(lessor.TakeTimes(At(12)), /*committed=*/true, At(13));
  EXPECT_EQ(lessor.KeepAlive(1, At(13)), Renewal::kRenewed);
  EXPECT_FALSE(lessor.has_saved());
  EXPECT_EQ(lessor.NextEnd(), At(23));
}

TEST(LessorTest, NewLeaderGivesTheWholeTimeAndTheGrace) {
  Lessor lessor;
  lessor.OnGranted({.id = 9, .ttl_seconds = 1}, At(0));
  lessor.Lead({{.id = 1, .ttl_seconds = 10}}, At(100), Seconds(2));
  EXPECT_EQ(lessor.KeepAlive(9, At(100)), Renewal::kUnknown);
  EXPECT_EQ(lessor.NextEnd(), At(112));
  lessor.Resign();
  EXPECT_THAT(lessor.TakeEnded(At(200)), IsEmpty());
}

TEST(LessorTest, OneCommandExpiresAThousandLeases) {
  Lessor lessor;
  for (LeaseId id = 1; id <= 1500; ++id) {
    lessor.OnGranted({.id = id, .ttl_seconds = 10}, At(0));
  }
  EXPECT_EQ(lessor.TakeEnded(At(10)).size(), 1000);
  EXPECT_EQ(lessor.NextEnd(), At(10));
  EXPECT_EQ(lessor.TakeEnded(At(10)).size(), 500);
}

TEST(LessorTest, LongestLeaseDoesNotEndAtOnce) {
  Lessor lessor;
  lessor.OnGranted({.id = 1, .ttl_seconds = 9'000'000'000}, At(400'000'000));
  EXPECT_EQ(lessor.NextEnd(), Instant::Never());
  EXPECT_THAT(lessor.TakeEnded(At(500'000'000)), IsEmpty());
}

}  // namespace
}  // namespace jaco::kv
