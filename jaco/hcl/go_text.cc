#include "jaco/hcl/go_text.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"

namespace jaco::hcl {

absl::string_view TakeCodePoint(absl::string_view* text) {
  const absl::string_view before = *text;
  if (!text->empty() && !TakeUtf8(text).has_value()) text->remove_prefix(1);
  return before.substr(0, before.size() - text->size());
}

std::string GoJsonString(absl::string_view text, bool escapes_html) {
  constexpr absl::string_view kShort = "\"\\\b\f\n\r\t";
  std::string out = "\"";
  while (!text.empty()) {
    const absl::string_view character = TakeCodePoint(&text);
    absl::string_view invalid = character;
    const uint32_t code = TakeUtf8(&invalid).value_or(0xfffd);
    if (const size_t i = kShort.find(character); i != kShort.npos) {
      out += {'\\', "\"\\bfnrt"[i]};
    } else if (code < ' ' || code == 0x2028 || code == 0x2029 ||
               !invalid.empty() ||
               (escapes_html && absl::StrContains("<>&", character))) {
      absl::StrAppendFormat(&out, "\\u%04x", code);
    } else {
      absl::StrAppend(&out, character);
    }
  }
  return out + '"';
}

std::string QueryByte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  if (absl::ascii_isalnum(byte) || absl::StrContains("-_.~", c)) return {c};
  return c == ' ' ? "+" : absl::StrFormat("%%%02X", byte);
}

std::optional<bool> YamlTruth(absl::string_view text) {
  for (const char* word : {"y", "Y", "yes", "Yes", "YES", "on", "On", "ON",
                           "true", "True", "TRUE"}) {
    if (text == word) return true;
  }
  for (const char* word : {"n", "N", "no", "No", "NO", "off", "Off", "OFF",
                           "false", "False", "FALSE"}) {
    if (text == word) return false;
  }
  return std::nullopt;
}

size_t PatternSteps(absl::string_view pattern) {
  constexpr size_t kByteSteps = 20;
  constexpr size_t kClassSteps = 1000;
  constexpr size_t kRepetitionsMax = 1000;  // RE2 rejects more.
  size_t steps = pattern.size() * kByteSteps;
  size_t count = 0;
  char previous = 0;
  for (const char c : pattern) {
    if (previous == '\\' && (c == 'p' || c == 'P')) steps += kClassSteps;
    if (c == '}' || c == ',') steps += count;
    count = absl::ascii_isdigit(c)
                ? std::min(count * 10 + (c - '0'), kRepetitionsMax)
                : 0;
    previous = c;
  }
  return steps;
}

absl::string_view TakeReplacement(
    absl::string_view* text,
    absl::FunctionRef<absl::string_view(absl::string_view)> group) {
  if (!absl::ConsumePrefix(text, "$")) return TakeCodePoint(text);
  if (absl::ConsumePrefix(text, "$")) return "$";
  absl::string_view rest = *text;
  const bool braced = absl::ConsumePrefix(&rest, "{");
  size_t size = 0;
  while (size < rest.size() &&
         (rest[size] == '_' ||
          absl::ascii_isalnum(static_cast<unsigned char>(rest[size]))))
    ++size;
  const absl::string_view name = rest.substr(0, size);
  rest.remove_prefix(size);
  if (name.empty() || (braced && !absl::ConsumePrefix(&rest, "}"))) return "$";
  *text = rest;
  return group(name);
}

}  // namespace jaco::hcl
