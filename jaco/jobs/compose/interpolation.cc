#include "jaco/jobs/compose/interpolation.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"

namespace jaco::jobs::compose {
namespace {

absl::string_view Take(absl::string_view& rest, size_t bytes) {
  const absl::string_view taken = rest.substr(0, bytes);
  rest.remove_prefix(taken.size());
  return taken;
}

// Consumes a name made of letters, digits, "_" and the characters in `more`.
absl::string_view TakeName(absl::string_view& rest,
                           absl::string_view more = "") {
  size_t size = 0;
  while (size < rest.size() &&
         (absl::ascii_isalpha(rest[size]) || rest[size] == '_' ||
          (size > 0 && (absl::ascii_isdigit(rest[size]) ||
                        absl::StrContains(more, rest[size]))))) {
    ++size;
  }
  return Take(rest, size);
}

// Substitutes the variables in one string. The `used` parameter is false inside
// an alternative that does not apply, which is parsed but not evaluated.
class Interpolation {
 public:
  Interpolation(const Document& document, int line, absl::string_view text,
                std::initializer_list<const Environment*> scopes)
      : document_(document), line_(line), scopes_(scopes), rest_(text) {}

  // Returns the substituted text. If `depth` is above 0, stops before the
  // closing "}".
  std::string Text(int depth, bool used) {
    std::string text;
    for (int braces = 0; !rest_.empty();) {
      if (absl::ConsumePrefix(&rest_, "$")) {
        text += BehindDollar(depth, used);
        continue;
      }
      if (rest_[0] == '{') ++braces;
      if (rest_[0] == '}' && --braces < 0 && depth > 0) break;
      text += Take(rest_, 1)[0];
    }
    return text;
  }

 private:
  std::string BehindDollar(int depth, bool used) {
    if (absl::ConsumePrefix(&rest_, "{")) return Braced(depth, used);
    if (absl::ConsumePrefix(&rest_, "$")) return "$";
    const std::string name(TakeName(rest_));
    return name.empty() ? "$" : Plain(name, used);
  }

  std::string Braced(int depth, bool used) {
    const std::string name(TakeName(rest_));
    if (!name.empty() && absl::ConsumePrefix(&rest_, "}"))
      return Plain(name, used);
    const bool colon = absl::ConsumePrefix(&rest_, ":");
    const absl::string_view sign = Take(rest_, 1);
    if (name.empty() || (sign != "-" && sign != "+" && sign != "?") ||
        depth == file::kDepthMax) {
      return Malformed();
    }
    const std::string* value = Find(name);
    const bool set = value != nullptr && !(colon && value->empty());
    std::string other = Text(depth + 1, used && set == (sign == "+"));
    if (!absl::ConsumePrefix(&rest_, "}")) return Malformed();
    if (!used) return "";
    if (sign == "+") return set ? other : "";
    if (set) return Paid(*value);
    if (sign == "-") return other;
    document_.Refuse(line_, "the variable ", Quoted(name), " needs a value",
                     other.empty() ? "" : ": " + Quoted(other));
    return "";
  }

  std::string Plain(const std::string& name, bool used) {
    if (!used) return "";
    if (const std::string* value = Find(name)) return Paid(*value);
    document_.Warn(line_, "the variable ", Quoted(name),
                   " is not set; using an empty string");
    return "";
  }

  std::string Malformed() {
    document_.Refuse(line_,
                     "invalid \"${\": expected ${A}, ${A:-b}, ${A:+b} or "
                     "${A:?b}; write $$ for a literal $");
    rest_ = "";
    return "";
  }

  const std::string* Find(const std::string& name) const {
    for (const Environment* scope : scopes_) {
      const auto found = scope->find(name);
      if (found != scope->end()) return &found->second;
    }
    return nullptr;
  }

  std::string Paid(const std::string& value) {
    return document_.reading().Spend(value.size()) ? value : "";
  }

  const Document& document_;
  const int line_;
  const std::vector<const Environment*> scopes_;
  absl::string_view rest_;
};

void SkipBlanks(absl::string_view& rest) {
  Take(rest, rest.find_first_not_of(" \t"));
}

// Consumes a quoted string and returns its contents, escaped for `Interpolate`.
// Returns nullopt if the quote is not closed.
std::optional<std::string> TakeQuoted(absl::string_view& rest) {
  const char quote = Take(rest, 1)[0];
  const absl::string_view escapes = quote == '"' ? "\"\\$nrt" : "'";
  std::string text;
  while (!rest.empty()) {
    char c = Take(rest, 1)[0];
    if (c == quote) return text;
    const bool escaped =
        c == '\\' && !rest.empty() && absl::StrContains(escapes, rest[0]);
    if (escaped) {
      c = Take(rest, 1)[0];
      c = c == 'n' ? '\n' : c == 'r' ? '\r' : c == 't' ? '\t' : c;
    }
    text.append(c == '$' && (escaped || quote == '\'') ? 2 : 1, c);
  }
  return std::nullopt;
}

// Consumes a value, but not the comment that may follow it.
std::optional<std::string> TakeValue(absl::string_view& rest) {
  const absl::string_view line = rest.substr(0, rest.find('\n'));
  const absl::string_view value = absl::StripAsciiWhitespace(line);
  if (absl::StartsWith(value, "\"") || absl::StartsWith(value, "'")) {
    Take(rest, value.data() - line.data());
    return TakeQuoted(rest);
  }
  return std::string(absl::StripAsciiWhitespace(
      Take(rest, std::min({line.size(), line.find(" #"), line.find("\t#")}))));
}

// Consumes the rest of the line. Returns false if it held anything other than a
// comment.
bool TakeLineEnd(absl::string_view& rest) {
  SkipBlanks(rest);
  const absl::string_view end = Take(rest, rest.find('\n'));
  Take(rest, 1);
  return end.empty() || end[0] == '#';
}

}  // namespace

std::string Interpolate(const Document& document, int line,
                        absl::string_view text,
                        std::initializer_list<const Environment*> scopes) {
  return Interpolation(document, line, text, scopes).Text(0, true);
}

void ReadEnvFile(const Document& document, absl::string_view text,
                 const Environment& outer, Environment& environment) {
  for (int line = 1; !text.empty();) {
    const char* const start = text.data();
    SkipBlanks(text);
    if (absl::ConsumePrefix(&text, "export ")) SkipBlanks(text);
    const std::string name(TakeName(text, ".-"));
    SkipBlanks(text);
    if (!name.empty() &&
        (absl::ConsumePrefix(&text, "=") || absl::ConsumePrefix(&text, ":"))) {
      const std::optional<std::string> value = TakeValue(text);
      if (!value.has_value()) document.Refuse(line, "the quote is not closed");
      environment.insert_or_assign(
          name, Interpolate(document, line, value.value_or(""),
                            {&outer, &environment}));
    } else if (outer.contains(name) &&
               document.reading().Spend(outer.at(name).size())) {
      environment[name] = outer.at(name);
    }
    if (!TakeLineEnd(text)) document.Refuse(line, "expected NAME=VALUE");
    line += static_cast<int>(std::count(start, text.data(), '\n'));
  }
}

}  // namespace jaco::jobs::compose
