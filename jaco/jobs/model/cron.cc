#include "jaco/jobs/model/cron.h"

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/civil_time.h"

namespace jaco::jobs {
namespace {

constexpr int kFirstYear = 1970;
constexpr int kLastYear = 2099;
constexpr int kSaturday = 6;
constexpr int64_t kWeekSeconds = int64_t{7} * 24 * 3600;

// One bit for each value of a field. Bit 0 is the field's lowest value.
using Marks = std::bitset<kLastYear - kFirstYear + 1>;

struct Field {
  const char* name;
  int low;
  int high;
  // Names for the values, starting at `low`. The first three letters of a name
  // are accepted too.
  absl::string_view words = "";
};
constexpr Field kSecondField = {"second", 0, 59};
constexpr Field kMinuteField = {"minute", 0, 59};
constexpr Field kHourField = {"hour", 0, 23};
constexpr Field kDayField = {"day of the month", 1, 31};
constexpr Field kMonthField = {
    "month", 1, 12,
    "january february march april may june july august september october "
    "november december"};
constexpr Field kWeekdayField = {
    "day of the week", 0, 7,
    "sunday monday tuesday wednesday thursday friday saturday"};
constexpr Field kYearField = {"year", kFirstYear, kLastYear};

constexpr std::pair<const char*, const char*> kAbbreviations[] = {
    {"@yearly", "0 0 1 1 *"},  {"@annually", "0 0 1 1 *"},
    {"@monthly", "0 0 1 * *"}, {"@weekly", "0 0 * * 0"},
    {"@daily", "0 0 * * *"},   {"@hourly", "0 * * * *"}};

bool IsAny(absl::string_view text) { return text == "*" || text == "?"; }

// Returns the day of the week, with 0 for Sunday.
int WeekdayOf(absl::CivilDay day) {
  return (static_cast<int>(absl::GetWeekday(day)) + 1) % 7;
}

// Returns the Monday to Friday that is nearest to `day` in the same month.
absl::CivilDay WorkdayNear(absl::CivilDay day) {
  const int weekday = WeekdayOf(day);
  if (weekday == kSaturday) return day.day() == 1 ? day + 2 : day - 1;
  if (weekday == 0) return (day + 1).day() == 1 ? day - 2 : day + 1;
  return day;
}

class Cron {
 public:
  explicit Cron(absl::string_view pattern) {
    std::string text =
        absl::AsciiStrToLower(absl::StripAsciiWhitespace(pattern));
    for (const auto& [abbreviation, meaning] : kAbbreviations) {
      if (text == abbreviation) text = meaning;
    }
    std::vector<absl::string_view> fields =
        absl::StrSplit(text, absl::ByAnyChar(" \t"), absl::SkipEmpty());
    if (fields.size() < 5 || fields.size() > 7) {
      error_ =
          "expected 5 to 7 fields, or one of @hourly, @daily, @weekly, "
          "@monthly and @yearly";
      return;
    }
    if (fields.size() == 5) fields.emplace_back("*");
    if (fields.size() == 6) fields.insert(fields.begin(), "0");
    seconds_ = ReadList(kSecondField, fields[0]);
    minutes_ = ReadList(kMinuteField, fields[1]);
    hours_ = ReadList(kHourField, fields[2]);
    ReadDays(fields[3]);
    months_ = ReadList(kMonthField, fields[4]);
    ReadWeekdays(fields[5]);
    years_ = ReadList(kYearField, fields[6]);
  }

  const std::string& error() const { return error_; }

  std::optional<absl::CivilSecond> FirstFrom(absl::CivilSecond time) const {
    time = std::max(time, absl::CivilSecond(kFirstYear));
    while (error_.empty() && time.year() <= kLastYear) {
      if (!years_[time.year() - kFirstYear]) {
        time = absl::CivilYear(time) + 1;
      } else if (!months_[time.month() - 1]) {
        time = absl::CivilMonth(time) + 1;
      } else if (!Matches(absl::CivilDay(time))) {
        time = absl::CivilDay(time) + 1;
      } else if (!hours_[time.hour()]) {
        time = absl::CivilHour(time) + 1;
      } else if (!minutes_[time.minute()]) {
        time = absl::CivilMinute(time) + 1;
      } else if (!seconds_[time.second()]) {
        ++time;
      } else {
        return time;
      }
    }
    return std::nullopt;
  }

 private:
  int ReadValue(const Field& field, absl::string_view text) {
    int value = field.low;
    for (const absl::string_view word : absl::StrSplit(field.words, ' ')) {
      if (!word.empty() && (text == word || text == word.substr(0, 3)))
        return value;
      ++value;
    }
    if (absl::SimpleAtoi(text, &value) && value >= field.low &&
        value <= field.high) {
      return value;
    }
    if (error_.empty()) {
      error_ = absl::StrCat(
          "the ", field.name, " must be from ", field.low, " to ", field.high,
          field.words.empty() ? ""
                              : ", or an English name, whole or as its first "
                                "three letters");
    }
    return field.low;
  }

  // Parses a value or a range. A range may wrap around, like FRI-MON.
  Marks ReadRange(const Field& field, absl::string_view text) {
    const size_t slash = text.find('/');
    const int step = slash == text.npos ? 1
                                        : ReadValue({"step", 1, field.high},
                                                    text.substr(slash + 1));
    text = text.substr(0, slash);
    const size_t dash = text.find('-');
    const int first =
        IsAny(text) ? field.low : ReadValue(field, text.substr(0, dash));
    // Sunday is both 0 and 7, but a week wraps around after seven days.
    const int high = &field == &kWeekdayField ? kSaturday : field.high;
    int last = IsAny(text) || slash != text.npos ? high : first;
    if (dash != text.npos) last = ReadValue(field, text.substr(dash + 1));
    const int values = high - field.low + 1;
    if (last < first) last += values;
    Marks marks;
    for (int value = first; value <= last; value += step) {
      marks.set((value - field.low) % values);
    }
    return marks;
  }

  Marks ReadList(const Field& field, absl::string_view text) {
    Marks marks;
    for (const absl::string_view part : absl::StrSplit(text, ',')) {
      marks |= ReadRange(field, part);
    }
    return marks;
  }

  void ReadDays(absl::string_view text) {
    any_day_ = IsAny(text);
    for (absl::string_view part : absl::StrSplit(text, ',')) {
      if (part == "l") {
        last_day_ = true;
      } else if (part == "lw") {
        last_workday_ = true;
      } else if (absl::ConsumeSuffix(&part, "w")) {
        workdays_near_.push_back(ReadValue(kDayField, part));
      } else {
        days_ |= ReadRange(kDayField, part);
      }
    }
  }

  void ReadWeekdays(absl::string_view text) {
    any_weekday_ = IsAny(text);
    for (absl::string_view part : absl::StrSplit(text, ',')) {
      if (const size_t hash = part.find('#'); hash != part.npos) {
        const int weekday = ReadValue(kWeekdayField, part.substr(0, hash)) % 7;
        const int week = ReadValue({"week", 1, 5}, part.substr(hash + 1)) - 1;
        nth_weekdays_.set(week * 7 + weekday);
      } else if (absl::ConsumeSuffix(&part, "l")) {
        last_weekdays_.set(ReadValue(kWeekdayField, part) % 7);
      } else {
        weekdays_ |= ReadRange(kWeekdayField, part);
      }
    }
  }

  bool MatchesInMonth(absl::CivilDay day) const {
    const absl::CivilDay last = absl::CivilDay(absl::CivilMonth(day) + 1) - 1;
    return days_[day.day() - 1] || (last_day_ && day == last) ||
           (last_workday_ && day == WorkdayNear(last)) ||
           std::any_of(workdays_near_.begin(), workdays_near_.end(),
                       [&](int near) {
                         return near <= last.day() &&
                                day == WorkdayNear(last - (last.day() - near));
                       });
  }

  bool MatchesInWeek(absl::CivilDay day) const {
    const int weekday = WeekdayOf(day);
    return weekdays_[weekday] ||
           nth_weekdays_[(day.day() - 1) / 7 * 7 + weekday] ||
           (last_weekdays_[weekday] && (day + 7).month() != day.month());
  }

  // If both the day of the month and the day of the week are restricted, a day
  // needs to match only one of them.
  bool Matches(absl::CivilDay day) const {
    if (any_weekday_) return MatchesInMonth(day);
    return MatchesInWeek(day) || (!any_day_ && MatchesInMonth(day));
  }

  std::string error_;
  Marks seconds_, minutes_, hours_, days_, months_, weekdays_, years_;
  Marks nth_weekdays_, last_weekdays_;
  std::vector<int> workdays_near_;
  bool last_day_ = false;
  bool last_workday_ = false;
  bool any_day_ = false;
  bool any_weekday_ = false;
};

// Returns a time zone's UTC offset at the given Unix second.
using OffsetAt = absl::FunctionRef<int64_t(int64_t)>;

// Returns the first second up to `until` at which the UTC offset differs from
// the offset at `from`. Assumes that no time zone changes twice in a week.
std::optional<int64_t> FirstShift(int64_t from, int64_t until, OffsetAt at) {
  const int64_t offset = at(from);
  for (; from < until; from += kWeekSeconds) {
    int64_t shifted = std::min(from + kWeekSeconds, until);
    if (at(shifted) == offset) continue;
    while (shifted - from > 1) {
      const int64_t middle = from + (shifted - from) / 2;
      (at(middle) == offset ? from : shifted) = middle;
    }
    return shifted;
  }
  return std::nullopt;
}

std::optional<int64_t> FirstSecond(const Cron& cron, int64_t from,
                                   OffsetAt at) {
  for (;;) {
    const absl::CivilSecond epoch = absl::CivilSecond(kFirstYear) + at(from);
    const std::optional<absl::CivilSecond> match = cron.FirstFrom(epoch + from);
    if (!match.has_value()) return std::nullopt;
    const std::optional<int64_t> shift = FirstShift(from, *match - epoch, at);
    if (!shift.has_value()) return *match - epoch;
    from = *shift;
  }
}

}  // namespace

std::string ValidateCron(absl::string_view pattern) {
  return Cron(pattern).error();
}

int64_t NextMatch(const Periodic& periodic, int64_t after_unix_ms,
                  ZoneOffsets offsets) {
  const std::string& zone = periodic.time_zone();
  if (!zone.empty() && !offsets(zone, absl::UnixEpoch()).has_value()) return 0;
  const auto at = [&](int64_t second) -> int64_t {
    if (zone.empty()) return 0;
    return offsets(zone, absl::FromUnixSeconds(second)).value_or(0);
  };
  int64_t next = 0;
  for (const std::string& pattern : periodic.crons()) {
    const std::optional<int64_t> second =
        FirstSecond(Cron(pattern), after_unix_ms / 1000 + 1, at);
    if (second.has_value() && (next == 0 || *second < next)) next = *second;
  }
  return next * 1000;
}

}  // namespace jaco::jobs
