#include "jaco/hcl/functions/characters.h"

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/string_view.h"
#include "jaco/base/unicode.h"
#include "jaco/hcl/go_text.h"
#include "re2/re2.h"

namespace jaco::hcl {
namespace {

// Upper-case letters and the distance to their lower case. If the distance is
// 1, the two cases alternate.
struct CaseRange {
  int first;
  int last;
  int distance;
};

// The first match applies, so the pairs at the end map in one direction only.
constexpr CaseRange kCaseRanges[] = {
    {'A', 'Z', 32},     {0xc0, 0xd6, 32},    {0xd8, 0xde, 32},
    {0xdf, 0xdf, 0},    {0x100, 0x12e, 1},   {0x132, 0x136, 1},
    {0x139, 0x147, 1},  {0x14a, 0x176, 1},   {0x178, 0x178, -121},
    {0x179, 0x17d, 1},  {0x1f8, 0x21e, 1},   {0x386, 0x386, 38},
    {0x388, 0x38a, 37}, {0x38c, 0x38c, 64},  {0x38e, 0x38f, 63},
    {0x391, 0x3a1, 32}, {0x3a3, 0x3ab, 32},  {0x400, 0x40f, 80},
    {0x410, 0x42f, 32}, {0x48a, 0x4be, 1},   {0x3a3, 0x3a3, 31},
    {'I', 'I', 232},    {0x130, 0x130, -199}};

// Encodes a code point below U+0800.
std::string ShortUtf8(int code) {
  if (code < 0x80) return {static_cast<char>(code)};
  return {static_cast<char>(0xc0 | code >> 6),
          static_cast<char>(0x80 | (code & 0x3f))};
}

}  // namespace

absl::string_view TakeGrapheme(absl::string_view* text) {
  static const LazyRE2 kGrapheme = {
      R"(\r\n|\p{Cc}|(?:[\x{1f1e6}-\x{1f1ff}]{2}|.))"
      R"((?:[\pM\x{200c}\x{1f3fb}-\x{1f3ff}\x{e0020}-\x{e007f}])"
      R"(|\x{200d}\p{So}?)*)"};
  const absl::string_view before = *text;
  re2::StringPiece rest(before.data(), before.size());
  const bool plain = before.size() == 1 ||
                     (before[0] != '\r' && absl::ascii_isascii(before[1]));
  if (plain || !RE2::Consume(&rest, *kGrapheme)) return TakeCodePoint(text);
  text->remove_prefix(before.size() - rest.size());
  return before.substr(0, before.size() - rest.size());
}

size_t CountGraphemes(absl::string_view text) {
  size_t count = 0;
  for (; !text.empty(); ++count) TakeGrapheme(&text);
  return count;
}

absl::string_view FirstGraphemes(absl::string_view text, size_t count) {
  absl::string_view rest = text;
  for (; count > 0 && !rest.empty(); --count) TakeGrapheme(&rest);
  return text.substr(0, text.size() - rest.size());
}

std::optional<std::string> InCase(absl::string_view character, bool upper) {
  if (character.size() == 1) {
    return upper ? absl::AsciiStrToUpper(character)
                 : absl::AsciiStrToLower(character);
  }
  std::string same(character);
  const int code = static_cast<int>(TakeUtf8(&character).value_or(0));
  for (const auto& [first, last, distance] : kCaseRanges) {
    const int capital = upper ? code - distance : code;
    if (capital < first || capital > last) continue;
    if (distance == 1 && (capital - first) % 2 != 0) continue;
    return ShortUtf8(upper ? capital : capital + distance);
  }
  static const LazyRE2 kLower = {
      R"([\p{Ll}\p{Lt}\x{2170}-\x{217f}\x{24d0}-\x{24e9}])"};
  static const LazyRE2 kUpper = {
      R"([\p{Lu}\p{Lt}\x{2160}-\x{216f}\x{24b6}-\x{24cf}])"};
  if (RE2::FullMatch(same, upper ? *kLower : *kUpper)) return std::nullopt;
  return same;
}

}  // namespace jaco::hcl
