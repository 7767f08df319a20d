#include "jaco/base/go_duration.h"

#include <cstdint>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/error.h"

namespace jaco {

std::string GoDuration(absl::Duration duration) {
  if (duration == absl::ZeroDuration()) return "0s";
  if (absl::AbsDuration(duration) < absl::Seconds(1)) {
    return absl::StrReplaceAll(absl::FormatDuration(duration), {{"us", "µs"}});
  }
  if (duration < absl::ZeroDuration()) {
    return absl::StrCat("-", GoDuration(-duration));
  }
  const int64_t hours = absl::IDivDuration(duration, absl::Hours(1), &duration);
  const int64_t minutes =
      absl::IDivDuration(duration, absl::Minutes(1), &duration);
  const int64_t seconds =
      absl::IDivDuration(duration, absl::Seconds(1), &duration);
  std::string text;
  if (hours > 0) absl::StrAppend(&text, hours, "h");
  if (hours > 0 || minutes > 0) absl::StrAppend(&text, minutes, "m");
  absl::StrAppend(&text, seconds);
  const int64_t nanoseconds = absl::ToInt64Nanoseconds(duration);
  if (nanoseconds > 0) {
    std::string fraction = absl::StrFormat(".%09d", nanoseconds);
    fraction.erase(fraction.find_last_not_of('0') + 1);
    text += fraction;
  }
  return text + "s";
}

absl::StatusOr<absl::Duration> ParseGoDuration(absl::string_view text) {
  absl::Duration duration;
  const std::string ascii = absl::StrReplaceAll(text, {{"µs", "us"}});
  if (!absl::ParseDuration(ascii, &duration) ||
      absl::AbsDuration(duration) == absl::InfiniteDuration()) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("invalid duration \"",
                     absl::Utf8SafeCHexEscape(text.substr(0, 64)), "\""));
  }
  return duration;
}

}  // namespace jaco
