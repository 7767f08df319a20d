#include "jaco/jobs/template/env_value.h"

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/hcl/tree.h"

namespace jaco::jobs::tmpl {
namespace {

// Consumes the quoted part at the start of `text` and returns its contents, or
// nullopt if the quote is not closed. Nomad knows only JSON's escape sequences.
// If there are others, they are read as in C or else left as they are.
std::optional<std::string> TakeQuotedPart(absl::string_view& text) {
  const char quote = text[0];
  size_t end = 1;
  while (end < text.size() && text[end] != quote)
    end += quote == '"' && text[end] == '\\' ? 2 : 1;
  if (end >= text.size()) return std::nullopt;
  const absl::string_view quoted = text.substr(0, end + 1);
  const absl::string_view inner = text.substr(1, end - 1);
  text.remove_prefix(quoted.size());
  if (quote != '"') return std::string(inner);
  if (std::string plain; absl::CUnescape(inner, &plain)) return plain;
  hcl::Source source("", quoted);
  const hcl::Value json = hcl::ReadJson(source);
  return source.ok() ? json.text : std::string(inner);
}

// As in a shell, quotes may begin anywhere. So may a comment.
std::optional<std::string> JoinQuotedParts(absl::string_view text) {
  std::string value;
  while (true) {
    const absl::string_view plain = text.substr(0, text.find_first_of("#'\""));
    text.remove_prefix(plain.size());
    if (text.empty() || text[0] == '#')
      return absl::StrCat(value, absl::StripTrailingAsciiWhitespace(plain));
    const std::optional<std::string> part = TakeQuotedPart(text);
    if (!part.has_value()) return std::nullopt;
    absl::StrAppend(&value, plain, *part);
  }
}

}  // namespace

std::optional<std::string> ParseEnvValue(absl::string_view text) {
  std::optional<std::string> value = JoinQuotedParts(text);
  if (value.has_value() || text[0] == '"' || text[0] == '\'') return value;
  // Nomad rejects a lone quote, as in `it's`, but running jobs may have one.
  return std::string(
      absl::StripAsciiWhitespace(text.substr(0, text.find(" #"))));
}

}  // namespace jaco::jobs::tmpl
