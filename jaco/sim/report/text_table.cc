#include "jaco/sim/report/text_table.h"

#include "absl/strings/ascii.h"

namespace jaco::sim {
namespace {

constexpr size_t kDigitsMax = 15;

bool IsDigit(char c) {
  return absl::ascii_isdigit(static_cast<unsigned char>(c));
}

// Returns the digits at the start of `text`.
absl::string_view LeadingDigits(absl::string_view text) {
  size_t size = 0;
  while (size < text.size() && IsDigit(text[size])) ++size;
  return text.substr(0, size);
}

bool IsPlainNumber(absl::string_view digits) {
  return digits.size() <= kDigitsMax &&
         (digits.size() == 1 || digits[0] != '0');
}

}  // namespace

size_t TextTable::Add(absl::string_view text,
                      std::vector<absl::string_view>& numbers) {
  std::string pattern;
  while (!text.empty()) {
    const absl::string_view digits = LeadingDigits(text);
    if (digits.empty()) {
      const bool control =
          absl::ascii_iscntrl(static_cast<unsigned char>(text.front()));
      pattern += control ? ' ' : text.front();
      text.remove_prefix(1);
      continue;
    }
    if (IsPlainNumber(digits)) {
      numbers.push_back(digits);
      pattern += kNumber;
    } else {
      pattern.append(digits.data(), digits.size());
    }
    text.remove_prefix(digits.size());
  }
  const auto [place, added] = places_.try_emplace(pattern, patterns_.size());
  if (added) patterns_.push_back(pattern);
  return place->second;
}

}  // namespace jaco::sim
