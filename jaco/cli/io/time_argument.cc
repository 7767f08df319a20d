#include "jaco/cli/io/time_argument.h"

#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::cmd {

std::string TimeForServer(const std::string& text) {
  absl::Time midnight;
  std::string ignored;
  if (absl::ParseTime("%Y-%m-%d", text, &midnight, &ignored)) {
    return absl::StrCat(text, "T00:00:00Z");
  }
  std::string result, digits;
  for (const char c : text) {
    uint32_t number = 0;
    const uint32_t hours = c == 'd' ? 24 : c == 'w' ? 7 * 24 : 0;
    if (absl::ascii_isdigit(static_cast<unsigned char>(c)) || c == '.') {
      digits.push_back(c);
      continue;
    }
    if (hours > 0 && absl::SimpleAtoi(digits, &number)) {
      absl::StrAppend(&result, uint64_t{number} * hours, "h");
    } else if (absl::Duration part; hours > 0 &&
                                    absl::ParseDuration(digits + "h", &part) &&
                                    part < absl::Hours(UINT32_MAX)) {
      absl::StrAppend(&result, absl::ToInt64Seconds(part * hours), "s");
    } else {
      absl::StrAppend(&result, digits, std::string(1, c));
    }
    digits.clear();
  }
  return absl::StrCat(result, digits);
}

absl::StatusOr<absl::Time> ParseExpiryTime(const std::string& text,
                                           absl::Time now) {
  const std::string plain = TimeForServer(text);
  absl::Time time;
  absl::Duration duration;
  std::string ignored;
  if (absl::ParseTime(absl::RFC3339_full, plain, &time, &ignored)) return time;
  if (absl::ParseDuration(plain, &duration) &&
      duration > absl::ZeroDuration() && duration < absl::Hours(24 * 36'500)) {
    return now + duration;
  }
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("\"", absl::Utf8SafeCHexEscape(text.substr(0, 64)),
                   "\" is neither a duration, such as 30d or 12h, nor a time, "
                   "such as 2027-01-02"));
}

}  // namespace jaco::cmd
