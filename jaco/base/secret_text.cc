#include "jaco/base/secret_text.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"

namespace jaco::cmd {
namespace {

// Invisible characters that copying from web pages or chats can add: a
// zero-width space, and a byte-order mark left by concatenating files.
constexpr absl::string_view kInvisible[] = {"\u200b", "\ufeff"};

absl::string_view WithoutBlanks(absl::string_view text) {
  size_t before = 0;
  do {
    before = text.size();
    text = absl::StripAsciiWhitespace(text);
    for (const absl::string_view blank : kInvisible) {
      absl::ConsumePrefix(&text, blank);
      absl::ConsumeSuffix(&text, blank);
    }
  } while (text.size() != before);
  return text;
}

}  // namespace

absl::StatusOr<std::string> ReadText(absl::string_view bytes) {
  const auto text = DecodeText(bytes);
  if (!text.ok()) return text;
  // Replace characters that look like a space and are easily typed by accident.
  return absl::StrReplaceAll(
      ComposeText(*text), {{"\u00a0", " "}, {"\u202f", " "}, {"\u3000", " "}});
}

absl::StatusOr<std::string> CleanSecret(absl::string_view bytes) {
  const auto text = ReadText(bytes);
  if (!text.ok()) return text;
  return std::string(WithoutBlanks(*text));
}

}  // namespace jaco::cmd
