#include "jaco/sim/cluster/jobs/files/cron_model.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"

namespace jaco::sim {
namespace {

int DrawCronValue(int low, int high, Prng& prng) {
  if (prng.Chance(1, 4)) return prng.Chance(1, 2) ? low : high;
  return static_cast<int>(prng.Between(low, high));
}

// Returns a field and adds its values to `values`. `names` has three letters
// for each value.
std::string DrawCronField(int low, int high, absl::string_view names,
                          std::set<int>& values, Prng& prng) {
  const bool named = !names.empty() && prng.Chance(1, 2);
  const auto name = [&](int value) {
    return named ? std::string(
                       names.substr(static_cast<size_t>(value - low) * 3, 3))
                 : absl::StrCat(value);
  };
  int first = DrawCronValue(low, high, prng);
  int last = first;
  int step = 1;
  std::string text = name(first);
  const uint64_t style = prng.Below(4);
  if (style == 0) {
    last = DrawCronValue(first, high, prng);
    absl::StrAppend(&text, "-", name(last));
  } else if (style == 1 && high > 7) {
    if (prng.Chance(1, 2)) first = low;
    last = high;
    step = DrawCronValue(2, 7, prng);
    text = absl::StrCat(first == low ? "*" : text, "/", step);
  }
  for (int value = first; value <= last; value += step) values.insert(value);
  return prng.Chance(1, 4)
             ? absl::StrCat(text, ",",
                            DrawCronField(low, high, names, values, prng))
             : text;
}

// Returns 0 for Sunday.
int CronWeekday(absl::CivilDay day) {
  return static_cast<int>((day - absl::CivilDay(2023, 1, 1)) % 7);
}

int DaysInMonthOf(absl::CivilDay day) {
  return absl::CivilDay(day.year(), day.month() + 1, 0).day();
}

bool IsWorkdayNearest(absl::CivilDay day, int target) {
  if (target > DaysInMonthOf(day)) return false;
  for (const int distance : {0, -1, 1, -2, 2}) {
    const absl::CivilDay near(day.year(), day.month(), target + distance);
    if (near.month() == day.month() && CronWeekday(near) % 6 != 0)
      return near == day;
  }
  return false;
}

}  // namespace

CronModel::CronModel(Prng& prng) {
  if (prng.Chance(1, 8)) {
    expression_ =
        DrawWord({"@hourly", "@daily", "@weekly", "@monthly", "@yearly"}, prng);
    minutes_ = {0};
    if (expression_ != "@hourly") hours_ = {0};
    if (expression_ == "@weekly")
      weekdays_ = [](absl::CivilDay day) { return CronWeekday(day) == 0; };
    if (expression_ == "@yearly") months_ = {1};
    if (expression_ == "@yearly" || expression_ == "@monthly")
      days_ = [](absl::CivilDay day) { return day.day() == 1; };
    return;
  }
  std::vector<std::string> fields(5, "*");
  fields[0] = DrawCronField(0, 59, "", minutes_, prng);
  // The simulated time zones change in the early hours.
  const int last_hour = prng.Chance(1, 3) ? 3 : 23;
  if (prng.Chance(7, 8))
    fields[1] = DrawCronField(0, last_hour, "", hours_, prng);
  if (last_hour == 23) {
    if (prng.Chance(1, 2)) fields[2] = DrawDays(prng);
    if (prng.Chance(2, 3))
      fields[3] = DrawCronField(1, 12, "janFEBmarAprmayjunjulaugsepoctnovdec",
                                months_, prng);
    if (prng.Chance(1, 2)) fields[4] = DrawWeekdays(prng);
  }
  if (prng.Chance(1, 4)) {
    year_ = DrawCronValue(2023, 2024, prng);
    fields.push_back(absl::StrCat(year_));
    second_ = prng.Chance(1, 2) ? 0 : DrawCronValue(1, 59, prng);
    if (second_ != 0) fields.insert(fields.begin(), absl::StrCat(second_));
  }
  expression_ = absl::StrJoin(fields, " ");
}

std::string CronModel::DrawDays(Prng& prng) {
  const int target = DrawCronValue(1, 31, prng);
  switch (prng.Below(6)) {
    case 0:
      days_ = [](absl::CivilDay day) {
        return day.day() == DaysInMonthOf(day);
      };
      return "L";
    case 1:
      days_ = [](absl::CivilDay day) {
        return IsWorkdayNearest(day, DaysInMonthOf(day));
      };
      return "LW";
    case 2:
    case 3:
      days_ = [target](absl::CivilDay day) {
        return IsWorkdayNearest(day, target);
      };
      return absl::StrCat(target, "W");
    default:
      break;
  }
  std::set<int> values;
  std::string text = DrawCronField(1, 31, "", values, prng);
  days_ = [values](absl::CivilDay day) { return values.contains(day.day()); };
  return text;
}

std::string CronModel::DrawWeekdays(Prng& prng) {
  const int weekday = DrawCronValue(0, 7, prng);
  const int week = DrawCronValue(0, 5, prng);
  if (prng.Chance(1, 2)) {
    weekdays_ = [weekday, week](absl::CivilDay day) {
      return CronWeekday(day) == weekday % 7 &&
             (week == 0 ? day.day() + 7 > DaysInMonthOf(day)
                        : (day.day() + 6) / 7 == week);
    };
    return week == 0 ? absl::StrCat(weekday, "L")
                     : absl::StrCat(weekday, "#", week);
  }
  std::set<int> values;
  std::string text =
      prng.Chance(1, 2)
          ? DrawCronField(0, 7, "", values, prng)
          : DrawCronField(0, 6, "sunMONtuewedthuFrisat", values, prng);
  if (values.contains(7)) values.insert(0);
  weekdays_ = [values](absl::CivilDay day) {
    return values.contains(CronWeekday(day));
  };
  return text;
}

bool CronModel::MatchesDay(absl::CivilDay day) const {
  if ((year_ != 0 && day.year() != year_) ||
      (!months_.empty() && !months_.contains(day.month())))
    return false;
  return (!days_ && !weekdays_) || (days_ && days_(day)) ||
         (weekdays_ && weekdays_(day));
}

std::optional<int64_t> CronModel::Next(
    int64_t after, const std::function<int64_t(int64_t)>& offset) const {
  constexpr int64_t kHourSeconds = 3600;
  const int64_t end = after + kHourSeconds * 24 * 730;
  for (int64_t hour = after - after % kHourSeconds; hour < end;
       hour += kHourSeconds) {
    const absl::CivilSecond local =
        absl::CivilSecond(1970) + hour + offset(hour);
    if (!MatchesDay(absl::CivilDay(local))) {
      // Stop short of midnight, because the day may have only 23 hours.
      hour += kHourSeconds * std::max(0, 22 - local.hour());
      continue;
    }
    if (!hours_.empty() && !hours_.contains(local.hour())) continue;
    for (const int64_t minute : minutes_) {
      if (hour + minute * 60 + second_ > after)
        return hour + minute * 60 + second_;
    }
  }
  return std::nullopt;
}

}  // namespace jaco::sim
