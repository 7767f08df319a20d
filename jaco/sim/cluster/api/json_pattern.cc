#include "jaco/sim/cluster/api/json_pattern.h"

#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace jaco::sim::api {
namespace {

constexpr char kClosedMark[] = "$closed";
constexpr char kLowMark[] = "$low";
constexpr char kHighMark[] = "$high";

std::string Difference(const json::value& pattern, const json::value& actual) {
  constexpr size_t kShownBytes = 200;
  return absl::StrCat(" is ", json::serialize(actual).substr(0, kShownBytes),
                      ", expected ",
                      json::serialize(pattern).substr(0, kShownBytes));
}

std::string ObjectMismatch(const json::object& pattern,
                           const json::value& actual) {
  for (const auto& member : pattern) {
    if (member.key() == kClosedMark) continue;
    const std::string why =
        Mismatch(member.value(), Field(actual, member.key()));
    if (!why.empty()) return absl::StrCat(".", member.key_c_str(), why);
  }
  if (!pattern.contains(kClosedMark)) return "";
  for (const auto& member : actual.get_object()) {
    if (!pattern.contains(member.key())) {
      return absl::StrCat(".", member.key_c_str(), " should be absent");
    }
  }
  return "";
}

std::string ArrayMismatch(const json::array& pattern,
                          const json::array& actual) {
  if (pattern.size() != actual.size()) {
    return absl::StrCat(" has ", actual.size(), " elements, expected ",
                        pattern.size());
  }
  for (size_t i = 0; i < pattern.size(); ++i) {
    const std::string why = Mismatch(pattern[i], actual[i]);
    if (!why.empty()) return absl::StrCat("[", i, "]", why);
  }
  return "";
}

}  // namespace

json::object Closed(json::object members) {
  members[kClosedMark] = true;
  return members;
}

json::object InRange(uint64_t low, uint64_t high) {
  return {{kLowMark, low}, {kHighMark, high}};
}

std::string Mismatch(const json::value& pattern, const json::value& actual) {
  if (pattern.is_string() && pattern.get_string() == kAny) return "";
  if (!Field(pattern, kLowMark).is_null()) {
    json::error_code error;
    const auto number = actual.to_number<uint64_t>(error);
    const bool inside = !error && number >= NumberIn(pattern, kLowMark) &&
                        number <= NumberIn(pattern, kHighMark);
    return inside ? "" : Difference(pattern, actual);
  }
  if (pattern.is_object() && actual.is_object()) {
    return ObjectMismatch(pattern.get_object(), actual);
  }
  if (pattern.is_array() && actual.is_array()) {
    return ArrayMismatch(pattern.get_array(), actual.get_array());
  }
  return pattern == actual ? "" : Difference(pattern, actual);
}

json::value ParseJson(absl::string_view text) {
  const json::string_view view(text.data(), text.size());
  json::error_code error;
  json::value value = json::parse(view, error);
  if (error) value = view;
  return value;
}

const json::value& Field(const json::value& value, json::string_view name) {
  static const json::value kMissing;
  const json::value* const member =
      value.is_object() ? value.get_object().if_contains(name) : nullptr;
  return member == nullptr ? kMissing : *member;
}

std::string TextIn(const json::value& value, json::string_view name) {
  const json::string* const text = Field(value, name).if_string();
  return text == nullptr ? "" : std::string(text->data(), text->size());
}

uint64_t NumberIn(const json::value& value, json::string_view name) {
  json::error_code error;
  const auto number = Field(value, name).to_number<uint64_t>(error);
  return error ? 0 : number;
}

json::value TimeValue(int64_t unix_ms) {
  if (unix_ms == 0) return nullptr;
  return json::string(absl::FormatTime("%Y-%m-%dT%H:%M:%E*SZ",
                                       absl::FromUnixMillis(unix_ms),
                                       absl::UTCTimeZone()));
}

std::string EnumWord(const std::string& name) {
  return absl::AsciiStrToLower(name.substr(name.rfind('_') + 1));
}

json::value OrNull(const std::string& text) {
  return text.empty() ? json::value() : json::value(text);
}

json::value OrNull(json::array values) {
  return values.empty() ? json::value() : json::value(std::move(values));
}

}  // namespace jaco::sim::api
