#include "jaco/cli/command_text.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/unicode.h"
#include "jaco/cli/cli_output.h"

namespace jaco::cmd {
namespace {

// Returns the length of a UTF-8 character that starts with the byte `first`,
// assuming that it is valid.
size_t SizeBegunBy(char first) {
  const auto lead = static_cast<unsigned char>(first);
  if (lead < 0x80) return 1;
  return lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
}

// Returns the length in bytes of the first character, or 0 if it must be
// escaped.
size_t SizeOfCharacter(absl::string_view text) {
  const char first = text.front();
  if (absl::ascii_isprint(static_cast<unsigned char>(first))) return 1;
  const absl::string_view character = text.substr(0, SizeBegunBy(first));
  if (character.size() < 2) return 0;
  const auto decoded = DecodeText(character);
  const bool is_text = decoded.ok() && *decoded == character &&
                       EscapeControls(character) == character;
  return is_text ? character.size() : 0;
}

std::string Show(absl::string_view bytes, absl::string_view plain) {
  std::string text;
  // True after a \x escape. A hex digit that follows must be escaped too, or it
  // would read as part of that escape.
  bool after_hex = false;
  while (!bytes.empty()) {
    const char first = bytes.front();
    const bool is_plain = plain.find(first) != plain.npos;
    const size_t size = is_plain ? 1 : SizeOfCharacter(bytes);
    const bool is_digit =
        after_hex && absl::ascii_isxdigit(static_cast<unsigned char>(first));
    if (!is_plain && (size == 0 || is_digit || first == '\\')) {
      const std::string escape =
          is_digit ? absl::StrCat("\\x", absl::Hex(first, absl::kZeroPad2))
                   : absl::CHexEscape(bytes.substr(0, 1));
      after_hex = absl::string_view(escape).substr(0, 2) == "\\x";
      absl::StrAppend(&text, escape);
      bytes.remove_prefix(1);
      continue;
    }
    after_hex = false;
    absl::StrAppend(&text, bytes.substr(0, size));
    bytes.remove_prefix(size);
  }
  return text;
}

struct Characters {
  char32_t first, last;
  size_t columns;
};

// The code point ranges that are not one column wide, with their widths. They
// approximate Unicode's East Asian Width and combining marks.
constexpr Characters kUnusual[] = {
    {0x0300, 0x036f, 0},   {0x1100, 0x115f, 2},   {0x200b, 0x200f, 0},
    {0x20d0, 0x20ff, 0},   {0x2e80, 0xa4cf, 2},   {0xac00, 0xd7a3, 2},
    {0xf900, 0xfaff, 2},   {0xfe00, 0xfe0f, 0},   {0xfe30, 0xfe6f, 2},
    {0xff00, 0xff60, 2},   {0xffe0, 0xffe6, 2},   {0x1f300, 0x1f64f, 2},
    {0x1f900, 0x1f9ff, 2}, {0x20000, 0x3fffd, 2},
};

// Returns the code point of `character`, which must be valid UTF-8.
char32_t CodePointOf(absl::string_view character) {
  const size_t more = character.size() - 1;
  const auto lead = static_cast<unsigned char>(character.front());
  char32_t code = more == 0 ? lead : lead & (0x3fu >> more);
  for (const char next : character.substr(1)) {
    code = (code << 6) | (static_cast<unsigned char>(next) & 0x3fu);
  }
  return code;
}

}  // namespace

// Unlike CHexEscape, this does not escape quotes.
std::string ShowBytes(absl::string_view bytes) { return Show(bytes, ""); }

std::string ShowText(absl::string_view bytes) { return Show(bytes, "\\\n\t"); }

size_t ColumnsOf(absl::string_view text) {
  size_t columns = 0;
  while (!text.empty()) {
    const absl::string_view character =
        text.substr(0, SizeBegunBy(text.front()));
    const char32_t code = CodePointOf(character);
    const auto* const unusual = std::find_if(
        std::begin(kUnusual), std::end(kUnusual), [&](const Characters& range) {
          return range.first <= code && code <= range.last;
        });
    columns += unusual == std::end(kUnusual) ? 1 : unusual->columns;
    text.remove_prefix(character.size());
  }
  return columns;
}

std::string PadTo(size_t columns, std::string text) {
  const size_t taken = ColumnsOf(text);
  if (taken < columns) text.append(columns - taken, ' ');
  return text;
}

}  // namespace jaco::cmd
