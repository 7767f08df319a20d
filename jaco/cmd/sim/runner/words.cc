#include "jaco/cmd/sim/runner/words.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/unicode.h"
#include "jaco/sim/report/json_text.h"

namespace jaco::sim {
namespace {

// Returns the byte length of the first character, or 0 if it is invalid UTF-8.
size_t CharacterLength(absl::string_view text) {
  absl::string_view rest = text;
  return TakeUtf8(&rest).has_value() ? text.size() - rest.size() : 0;
}

bool IsPlain(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
         absl::StrContains("_-./:=,+@%", c);
}

// Returns `text` in the shell's $'...' quoting, which supports escapes.
std::string Escaped(absl::string_view text) {
  std::string word = "$'";
  while (!text.empty()) {
    const size_t length = CharacterLength(text);
    const auto first = static_cast<unsigned char>(text.front());
    if (length == 0 || absl::ascii_iscntrl(first)) {
      absl::StrAppendFormat(&word, "\\%03o", first);
    } else {
      if (first == '\'' || first == '\\') word += '\\';
      absl::StrAppend(&word, text.substr(0, length));
    }
    text.remove_prefix(std::max<size_t>(length, 1));
  }
  return word + "'";
}

bool IsPrintable(absl::string_view text) {
  while (!text.empty()) {
    const size_t length = CharacterLength(text);
    if (length == 0 ||
        absl::ascii_iscntrl(static_cast<unsigned char>(text.front()))) {
      return false;
    }
    text.remove_prefix(length);
  }
  return true;
}

}  // namespace

std::string ShellWord(absl::string_view text) {
  if (!text.empty() && std::all_of(text.begin(), text.end(), IsPlain)) {
    return std::string(text);
  }
  if (!IsPrintable(text)) return Escaped(text);
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

std::string JsonString(absl::string_view text) {
  std::string characters;
  while (!text.empty()) {
    const size_t length = CharacterLength(text);
    absl::StrAppend(&characters,
                    length == 0 ? "\xef\xbf\xbd" : text.substr(0, length));
    text.remove_prefix(std::max<size_t>(length, 1));
  }
  std::string json;
  AppendJsonString(json, characters);
  return json;
}

}  // namespace jaco::sim
