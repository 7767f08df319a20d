#include "jaco/kv/cli/command_txn_words.h"

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

absl::Status WrongWord(absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed, why);
}

// Removes the quoted string at the front of `line` and returns its contents.
absl::StatusOr<std::string> TakeQuoted(absl::string_view* line) {
  const char quote = line->front();
  size_t end = 1;
  while (end < line->size() && (*line)[end] != quote) {
    end += quote == '"' && (*line)[end] == '\\' ? 2 : 1;
  }
  if (end >= line->size()) return WrongWord("a quote is not closed");
  const absl::string_view inside = line->substr(1, end - 1);
  line->remove_prefix(end + 1);
  std::string text(inside);
  if (quote == '"' && !absl::CUnescape(inside, &text)) {
    return WrongWord(
        absl::StrCat("\"", inside, "\" has an invalid escape sequence"));
  }
  return text;
}

// Returns an error if `line` begins with a typographic quote.
absl::Status CheckQuote(absl::string_view line) {
  for (const absl::string_view quote : {"“", "”", "„", "‟", "«", "»"}) {
    if (!absl::StartsWith(line, quote)) continue;
    return WrongWord(
        absl::StrCat(quote, " is not a valid quote character, write \""));
  }
  for (const absl::string_view quote : {"‘", "’", "‚", "‛"}) {
    if (!absl::StartsWith(line, quote)) continue;
    return WrongWord(
        absl::StrCat(quote, " is not a valid quote character, write '"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<TxnWord>> SplitTxnLine(absl::string_view line,
                                                  absl::string_view single) {
  std::vector<TxnWord> words;
  bool is_open = false;  // still inside the last word
  while (!line.empty()) {
    const char c = line.front();
    if (c == '"' || c == '\'') {
      const auto text = TakeQuoted(&line);
      if (!text.ok()) return text.status();
      if (!is_open) words.push_back({"", true});
      words.back().text += *text;
      is_open = true;
      continue;
    }
    if (!is_open) {
      if (absl::Status plain = CheckQuote(line); !plain.ok()) return plain;
    }
    line.remove_prefix(1);
    const bool is_single = absl::StrContains(single, c);
    if (absl::ascii_isspace(static_cast<unsigned char>(c))) {
      is_open = false;
    } else if (is_single || !is_open) {
      words.push_back({std::string(1, c)});
      is_open = !is_single;
    } else {
      words.back().text.push_back(c);
    }
  }
  return words;
}

}  // namespace jaco::cmd
