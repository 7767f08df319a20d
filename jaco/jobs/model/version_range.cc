#include "jaco/jobs/model/version_range.h"

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::jobs {
namespace {

struct VersionNumber {
  uint64_t At(size_t place) const {
    return place < numbers.size() ? numbers[place] : 0;
  }

  std::vector<uint64_t> numbers;
  std::vector<absl::string_view> pre_release;
};

std::optional<uint64_t> DigitsOf(absl::string_view text) {
  uint64_t number = 0;
  if (text.find_first_not_of("0123456789") != text.npos ||
      !absl::SimpleAtoi(text, &number)) {
    return std::nullopt;
  }
  return number;
}

std::optional<VersionNumber> ReadVersion(absl::string_view text) {
  text = absl::StripPrefix(absl::StripAsciiWhitespace(text), "v");
  text = text.substr(0, text.find('+'));
  const size_t end =
      std::min(text.find_first_not_of("0123456789."), text.size());
  VersionNumber version;
  for (const absl::string_view part :
       absl::StrSplit(text.substr(0, end), '.')) {
    const std::optional<uint64_t> number = DigitsOf(part);
    if (!number.has_value()) return std::nullopt;
    version.numbers.push_back(*number);
  }
  if (end == text.size()) return version;
  if (text.find_first_of(" <>=", end) != text.npos) return std::nullopt;
  version.pre_release =
      absl::StrSplit(absl::StripPrefix(text.substr(end), "-"), '.');
  return version;
}

// Compares the first `places` components of two versions.
std::strong_ordering OrderOfNumbers(const VersionNumber& a,
                                    const VersionNumber& b,
                                    size_t places = SIZE_MAX) {
  places = std::min(places, std::max(a.numbers.size(), b.numbers.size()));
  for (size_t i = 0; i < places; ++i) {
    if (a.At(i) != b.At(i)) return a.At(i) <=> b.At(i);
  }
  return std::strong_ordering::equal;
}

std::strong_ordering OrderOfWords(absl::string_view a, absl::string_view b) {
  const std::optional<uint64_t> x = DigitsOf(a);
  const std::optional<uint64_t> y = DigitsOf(b);
  if (x.has_value() && y.has_value()) return *x <=> *y;
  if (x.has_value() || y.has_value()) return y.has_value() <=> x.has_value();
  return a.compare(b) <=> 0;
}

std::strong_ordering OrderOf(const VersionNumber& a, const VersionNumber& b) {
  if (const auto order = OrderOfNumbers(a, b); std::is_neq(order)) return order;
  if (a.pre_release.empty() || b.pre_release.empty()) {
    return a.pre_release.empty() <=> b.pre_release.empty();
  }
  return std::lexicographical_compare_three_way(
      a.pre_release.begin(), a.pre_release.end(), b.pre_release.begin(),
      b.pre_release.end(), OrderOfWords);
}

bool Meets(const VersionNumber& version, absl::string_view sign,
           const VersionNumber& bound, bool semver) {
  const std::strong_ordering order = OrderOf(version, bound);
  if (sign.empty() || sign == "=") return std::is_eq(order);
  if (sign == "!=") return std::is_neq(order);
  if (!semver && !version.pre_release.empty() &&
      (bound.pre_release.empty() ||
       std::is_neq(OrderOfNumbers(version, bound)))) {
    return false;
  }
  if (sign == "~>") {
    return std::is_gteq(order) &&
           std::is_eq(OrderOfNumbers(version, bound, bound.numbers.size() - 1));
  }
  if (std::is_eq(order)) return sign.size() == 2;
  return std::is_lt(order) == (sign[0] == '<');
}

}  // namespace

std::optional<bool> IsInRange(absl::string_view version,
                              absl::string_view range, bool semver) {
  const std::optional<VersionNumber> given = ReadVersion(version);
  bool meets = given.has_value();
  for (absl::string_view part : absl::StrSplit(range, ',')) {
    part = absl::StripAsciiWhitespace(part);
    absl::string_view sign;
    for (const char* known : {"~>", ">=", "<=", "!=", ">", "<", "="}) {
      if (sign.empty() && absl::ConsumePrefix(&part, known)) sign = known;
    }
    const std::optional<VersionNumber> bound = ReadVersion(part);
    if (!bound.has_value() || (semver && sign == "~>")) return std::nullopt;
    meets = meets && Meets(*given, sign, *bound, semver);
  }
  return meets;
}

}  // namespace jaco::jobs
