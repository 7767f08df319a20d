#include "jaco/jobs/template/literals.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"
#include "jaco/hcl/go_text.h"

namespace jaco::jobs::tmpl {
namespace {

int TakeBase(absl::string_view& digits) {
  if (absl::ConsumePrefix(&digits, "0x")) return 16;
  if (absl::ConsumePrefix(&digits, "0b")) return 2;
  return absl::ConsumePrefix(&digits, "0o") || absl::StartsWith(digits, "0")
             ? 8
             : 10;
}

std::string QuotedCharacter(absl::string_view character, char quote,
                            bool only_ascii) {
  constexpr absl::string_view kControls = "\a\b\f\n\r\t\v";
  const char first = character[0];
  if (first == quote || first == '\\') return {'\\', first};
  if (const size_t i = kControls.find(first); i != kControls.npos)
    return {'\\', "abfnrtv"[i]};
  absl::string_view rest = character;
  const uint32_t code = TakeUtf8(&rest).value_or(0);
  if (code < ' ' || code == 0x7f)
    return absl::StrCat("\\x", absl::BytesToHexString(character));
  if (code < 0x7f || (code > 0xa0 && !only_ascii))
    return std::string(character);
  return code > 0xffff ? absl::StrFormat("\\U%08x", code)
                       : absl::StrFormat("\\u%04x", code);
}

}  // namespace

std::optional<int64_t> ParseInteger(absl::string_view text) {
  const bool negative = absl::ConsumePrefix(&text, "-");
  if (!negative) absl::ConsumePrefix(&text, "+");
  if (absl::StartsWith(text, "_") || absl::EndsWith(text, "_"))
    return std::nullopt;
  std::string plain = absl::AsciiStrToLower(text);
  std::erase(plain, '_');
  absl::string_view digits = plain;
  const int base = TakeBase(digits);
  uint64_t number = 0;
  const auto [end, error] =
      std::from_chars(digits.begin(), digits.end(), number, base);
  if (error != std::errc() || end != digits.end() ||
      number > uint64_t{INT64_MAX} + (negative ? 1 : 0)) {
    return std::nullopt;
  }
  return static_cast<int64_t>(negative ? -number : number);
}

std::optional<double> ParseFloat(absl::string_view text) {
  double number = 0;
  if (!absl::SimpleAtod(text, &number) || !std::isfinite(number))
    return std::nullopt;
  return number;
}

std::optional<std::string> Unescape(absl::string_view text) {
  std::string result;
  if (absl::CUnescape(text, &result)) return result;
  // In C, \x takes all hexadecimal digits that follow. In Go, it takes two.
  result.clear();
  while (!text.empty()) {
    size_t end = 0;
    while (end < text.size() && text.substr(end, 2) != "\\x")
      end += text[end] == '\\' ? 2 : 1;
    end = std::min(end + 4, text.size());
    std::string part;
    if (!absl::CUnescape(text.substr(0, end), &part)) return std::nullopt;
    result += part;
    text.remove_prefix(end);
  }
  return result;
}

std::string FloatText(double number, double low, double high) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number < 0 ? "-Inf" : "+Inf";
  const double size = std::fabs(number);
  const auto format = size != 0 && (size < low || size >= high)
                          ? std::chars_format::scientific
                          : std::chars_format::fixed;
  char digits[64];
  return {digits,
          std::to_chars(digits, digits + sizeof(digits), number, format).ptr};
}

std::string Quote(absl::string_view text, char quote, bool only_ascii) {
  std::string quoted(1, quote);
  while (!text.empty())
    quoted += QuotedCharacter(hcl::TakeCodePoint(&text), quote, only_ascii);
  return quoted + quote;
}

std::string CharacterOf(int64_t code) {
  std::string text;
  const bool valid = code >= 0 && code <= 0x10ffff &&
                     absl::CUnescape(absl::StrFormat("\\U%08x", code), &text);
  return valid ? text : "\ufffd";
}

bool IsAmong(absl::string_view word, absl::string_view words) {
  return !absl::StrContains(word, ' ') &&
         absl::StrContains(words, absl::StrCat(" ", word, " "));
}

}  // namespace jaco::jobs::tmpl
