#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/file/settings.h"

namespace jaco::jobs::file {

const Setting* Setting::Find(absl::string_view member) const {
  for (const Setting& setting : members) {
    if (setting.key == member) return &setting;
  }
  return nullptr;
}

std::vector<const Setting*> Setting::All(absl::string_view member) const {
  std::vector<const Setting*> all;
  for (const Setting& setting : members) {
    if (setting.key == member) all.push_back(&setting);
  }
  return all;
}

const Setting& Setting::Block(absl::string_view member) const {
  static const Setting& empty = *new Setting;
  const Setting* found = Find(member);
  return found == nullptr ? empty : *found;
}

std::string Setting::Text(absl::string_view member,
                          absl::string_view otherwise) const {
  const std::string& given = Block(member).text;
  return given.empty() ? std::string(otherwise) : given;
}

std::string Setting::TextUnless(absl::string_view member,
                                absl::string_view usual) const {
  const std::string& given = Block(member).text;
  return given == usual ? "" : given;
}

bool Setting::IsEmpty() const {
  return number == 0 && text.empty() && texts.empty() && pairs.empty() &&
         std::all_of(members.begin(), members.end(),
                     [](const Setting& member) { return member.IsEmpty(); });
}

bool IsListed(absl::string_view word, absl::string_view list) {
  for (const absl::string_view listed : absl::StrSplit(list, ", ")) {
    if (word == listed) return true;
  }
  return false;
}

std::optional<int64_t> ParseBytes(absl::string_view text) {
  const std::string lower = absl::AsciiStrToLower(text);
  absl::string_view digits = absl::StripSuffix(lower, "b");
  const int shift = absl::ConsumeSuffix(&digits, "k")   ? 10
                    : absl::ConsumeSuffix(&digits, "m") ? 20
                    : absl::ConsumeSuffix(&digits, "g") ? 30
                                                        : 0;
  int64_t number = 0;
  if (!absl::SimpleAtoi(hcl::PlainNumber(digits).value_or(""), &number) ||
      number < 0 || number > INT64_MAX >> shift) {
    return std::nullopt;
  }
  return number << shift;
}

}  // namespace jaco::jobs::file
