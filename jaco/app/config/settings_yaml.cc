#include "jaco/app/config/settings_yaml.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"

namespace jaco::cmd {
namespace {

// Returns the length of the bracketed IPv6 address at the start of `text`, or 0
// if there is none.
size_t SizeInBrackets(absl::string_view text) {
  const size_t end = text.find(']');
  if (!absl::StartsWith(text, "[") || end == absl::string_view::npos) return 0;
  const absl::string_view inside = text.substr(1, end - 1);
  const bool fits =
      std::count(inside.begin(), inside.end(), ':') > 1 &&
      std::all_of(inside.begin(), inside.end(), [](char c) {
        return absl::ascii_isalnum(c) || absl::StrContains(":.%-_", c);
      });
  return fits ? end + 1 : 0;
}

// Returns the length of the address at the start of `text` if it needs quotes,
// and 0 otherwise.
size_t SizeOfAddress(absl::string_view text) {
  absl::string_view rest = text;
  absl::ConsumePrefix(&rest, "https://") ||
      absl::ConsumePrefix(&rest, "http://");
  const size_t host = absl::StartsWith(rest, "*") ? 1 : SizeInBrackets(rest);
  if (host == 0) return 0;
  rest.remove_prefix(host);
  if (absl::ConsumePrefix(&rest, ":")) {
    while (!rest.empty() && absl::ascii_isdigit(rest[0])) rest.remove_prefix(1);
  }
  const bool whole = rest.empty() || absl::StrContains(" ,]", rest[0]);
  return whole ? text.size() - rest.size() : 0;
}

// Quotes the addresses in `line`. Leaves comments and quoted text unchanged.
std::string QuoteAddresses(absl::string_view line) {
  std::string quoted;
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '#') return absl::StrCat(quoted, line.substr(i));
    if (line[i] == '"' || line[i] == '\'') {
      const size_t end = line.find(line[i], i + 1);
      if (end == absl::string_view::npos) {
        return absl::StrCat(quoted, line.substr(i));
      }
      absl::StrAppend(&quoted, line.substr(i, end + 1 - i));
      i = end;
      continue;
    }
    const bool begins = i > 0 && absl::StrContains(" [,", line[i - 1]);
    const size_t size = begins ? SizeOfAddress(line.substr(i)) : 0;
    if (size == 0) {
      quoted += line[i];
      continue;
    }
    absl::StrAppend(&quoted, "\"", line.substr(i, size), "\"");
    i += size - 1;
  }
  return quoted;
}

}  // namespace

std::string AsYaml(absl::string_view bytes) {
  // Convert lone carriage returns, which would make the whole file one comment.
  // Keep bytes that are not valid text, because they may be in a comment.
  const std::string text =
      absl::StrReplaceAll(DecodeText(bytes).value_or(std::string(bytes)),
                          {{"\r\n", "\n"}, {"\r", "\n"}, {"\u00a0", " "}});
  std::vector<std::string> lines;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    lines.push_back(QuoteAddresses(line));
  }
  return absl::StrJoin(lines, "\n");
}

}  // namespace jaco::cmd
