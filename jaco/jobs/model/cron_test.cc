#include "jaco/jobs/model/cron.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr char kForm[] = "%Y-%m-%d %H:%M:%S";

absl::Time At(const std::string& utc) {
  absl::Time time;
  EXPECT_TRUE(absl::ParseTime(kForm, utc, &time, nullptr));
  return time;
}

// The time zone "Summer" has the offsets of Berlin in 2026.
std::optional<int32_t> Offset(absl::string_view zone, absl::Time time) {
  if (zone != "Summer") return std::nullopt;
  return time >= At("2026-03-29 01:00:00") && time < At("2026-10-25 01:00:00")
             ? 7200
             : 3600;
}

std::vector<std::string> Next(int count, const std::string& pattern,
                              const std::string& after = "2026-01-01 00:00:00",
                              const std::string& zone = "") {
  Periodic periodic;
  periodic.add_crons(pattern);
  periodic.set_time_zone(zone);
  std::vector<std::string> times;
  for (int64_t ms = absl::ToUnixMillis(At(after)); count-- > 0;) {
    ms = NextMatch(periodic, ms, Offset);
    if (ms == 0) break;
    times.push_back(
        absl::FormatTime(kForm, absl::FromUnixMillis(ms), absl::UTCTimeZone()));
  }
  return times;
}

TEST(CronTest, ASixthFieldIsTheYearAndASeventhTheSeconds) {
  EXPECT_THAT(Next(1, "*/15 * * * *"), ElementsAre("2026-01-01 00:15:00"));
  EXPECT_THAT(Next(1, "*/15 * * * * *"), ElementsAre("2026-01-01 00:15:00"));
  EXPECT_THAT(Next(1, "*/15 * * * * * *"), ElementsAre("2026-01-01 00:00:15"));
  EXPECT_THAT(Next(2, "0 0 1 1 * 2030"), ElementsAre("2030-01-01 00:00:00"));
}

TEST(CronTest, ReadsListsRangesNamesAndAbbreviations) {
  EXPECT_THAT(Next(3, " 5,10/45  3 * FEB fri-Mon\t"),
              ElementsAre("2026-02-01 03:05:00", "2026-02-01 03:10:00",
                          "2026-02-01 03:55:00"));
  EXPECT_THAT(Next(1, "@Weekly"), ElementsAre("2026-01-04 00:00:00"));
  EXPECT_EQ(Next(4, "0 0 * * sat-tuesday/2"), Next(4, "0 0 * * 6,1"));
  EXPECT_EQ(Next(4, "0 0 * * 1/2"), Next(4, "0 0 * * 1,3,5"));
  EXPECT_EQ(Next(2, "0 0 * * 7"), Next(2, "0 0 ? * SUN"));
}

TEST(CronTest, KnowsLastDaysWorkdaysAndWeeks) {
  EXPECT_THAT(Next(2, "0 0 L * *"),
              ElementsAre("2026-01-31 00:00:00", "2026-02-28 00:00:00"));
  EXPECT_THAT(Next(1, "0 0 LW * *"), ElementsAre("2026-01-30 00:00:00"));
  EXPECT_THAT(Next(1, "0 0 1W 8 *"), ElementsAre("2026-08-03 00:00:00"));
  EXPECT_THAT(Next(1, "0 0 * * 5L"), ElementsAre("2026-01-30 00:00:00"));
  EXPECT_THAT(Next(1, "0 0 * * 5#2"), ElementsAre("2026-01-09 00:00:00"));
}

TEST(CronTest, EitherFieldOfDaysMayMatch) {
  EXPECT_THAT(Next(2, "0 0 6 * mon"),
              ElementsAre("2026-01-05 00:00:00", "2026-01-06 00:00:00"));
}

TEST(CronTest, AnHourThatIsSkippedDoesNotRunAndOneThatComesTwiceRunsTwice) {
  EXPECT_THAT(Next(2, "30 2 * * *", "2026-03-28 00:00:00", "Summer"),
              ElementsAre("2026-03-28 01:30:00", "2026-03-30 00:30:00"));
  EXPECT_THAT(Next(3, "30 2 25 10 *", "2026-01-01 00:00:00", "Summer"),
              ElementsAre("2026-10-25 00:30:00", "2026-10-25 01:30:00",
                          "2027-10-25 01:30:00"));
}

TEST(CronTest, SomePatternsNeverMatch) {
  EXPECT_THAT(Next(1, "0 0 30 2 *"), ElementsAre());
  EXPECT_THAT(Next(1, "* * * * *", "2026-01-01 00:00:00", "Nowhere"),
              ElementsAre());
}

TEST(CronTest, NamesTheFieldThatIsWrong) {
  EXPECT_THAT(ValidateCron("60 * * * *"),
              HasSubstr("minute must be from 0 to 59"));
  EXPECT_THAT(ValidateCron("0 0 * * tues"), HasSubstr("first three letters"));
  EXPECT_THAT(ValidateCron("*/0 * * * *"), HasSubstr("step"));
  EXPECT_THAT(ValidateCron("0 0 * * 1#6"), HasSubstr("week"));
  EXPECT_THAT(ValidateCron("0 0 * * mon..fri"), HasSubstr("day of the week"));
  EXPECT_THAT(ValidateCron("@reboot"), HasSubstr("5 to 7 fields"));
  EXPECT_EQ(ValidateCron("0 0 * jul wed"), "");
}

}  // namespace
}  // namespace jaco::jobs
