#include "jaco/net/grpc/grpc_timeout.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace jaco::net {
namespace {

struct Unit {
  char name;
  int64_t nanoseconds;
};

// Ordered from smallest to largest.
constexpr Unit kUnits[] = {
    {'n', 1},
    {'u', 1'000},
    {'m', 1'000'000},
    {'S', 1'000'000'000},
    {'M', 60'000'000'000},
    {'H', 3'600'000'000'000},
};
constexpr size_t kDigitsMax = 8;
constexpr int64_t kNumberMax = 99'999'999;

}  // namespace

std::optional<Duration> ParseGrpcTimeout(absl::string_view text) {
  if (text.size() < 2 || text.size() > kDigitsMax + 1) return std::nullopt;
  const char name = text.back();
  text.remove_suffix(1);
  int64_t number = 0;
  if (!std::all_of(text.begin(), text.end(), absl::ascii_isdigit) ||
      !absl::SimpleAtoi(text, &number)) {
    return std::nullopt;
  }
  for (const Unit& unit : kUnits) {
    if (unit.name != name) continue;
    constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
    return Nanoseconds(
        number > kMax / unit.nanoseconds ? kMax : number * unit.nanoseconds);
  }
  return std::nullopt;
}

std::string FormatGrpcTimeout(Duration timeout) {
  const int64_t left = std::max<int64_t>(timeout.nanoseconds(), 0);
  for (const Unit& unit : kUnits) {
    const int64_t number =
        left / unit.nanoseconds + (left % unit.nanoseconds == 0 ? 0 : 1);
    if (number <= kNumberMax) {
      return absl::StrCat(number, absl::string_view(&unit.name, 1));
    }
  }
  return absl::StrCat(kNumberMax, "H");  // Unreachable for any int64.
}

}  // namespace jaco::net
