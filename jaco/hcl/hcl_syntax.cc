#include "jaco/hcl/hcl_syntax.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "jaco/base/unicode.h"

namespace jaco::jobs::file {
namespace {

constexpr absl::string_view kShellHint =
    "; a \"${\" that is meant for a shell is written \"$${\"";

bool BeginsName(char c) { return absl::ascii_isalpha(c) || c == '_'; }
bool ContinuesName(char c) {
  return absl::ascii_isalnum(c) || c == '_' || c == '-';
}

size_t IndentOf(absl::string_view line) {
  return std::min(line.find_first_not_of(" \t"), line.size());
}

// A recursive descent parser that works directly on characters. After an error
// it skips to the end of the text, which terminates every loop.
class HclParser {
 public:
  explicit HclParser(Source& source) : source_(source), rest_(source.text()) {}

  Syntax WholeBody() {
    Syntax body{.kind = Syntax::kBlock, .line = 1};
    Members(body, 0);
    if (!rest_.empty()) Unexpected("a name");
    return body;
  }

  Syntax WholeValue() {
    SkipLines();
    Syntax value = Expression(0);
    SkipLines();
    if (!rest_.empty()) Unexpected("the end of the value");
    return value;
  }

 private:
  char Peek(size_t ahead = 0) const {
    return ahead < rest_.size() ? rest_[ahead] : '\0';
  }
  bool At(absl::string_view text) const {
    return absl::StartsWith(rest_, text);
  }

  absl::string_view Advance(size_t bytes) {
    const absl::string_view taken = rest_.substr(0, bytes);
    line_ += static_cast<int>(std::count(taken.begin(), taken.end(), '\n'));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  bool Take(absl::string_view text) {
    if (!At(text)) return false;
    Advance(text.size());
    return true;
  }

  template <typename... Words>
  void Fail(int line, const Words&... words) {
    source_.Fail(line, words..., interpolations_ > 0 ? kShellHint : "");
    rest_.remove_prefix(rest_.size());
  }

  bool Enter(int depth) {
    if (source_.Allows(line_, depth) && source_.Spend(line_, kValueBytes)) {
      return true;
    }
    rest_.remove_prefix(rest_.size());
    return false;
  }

  void Unexpected(absl::string_view wanted) {
    if (rest_.empty() || At("\n")) {
      return Fail(line_, "expected ", wanted, ", found the end of the ",
                  rest_.empty() ? "text" : "line");
    }
    if (At("?")) return Fail(line_, "conditions (?:) are not supported yet");
    for (const char* sign : {"==", "!=", "<=", ">=", "&&", "||", "+", "-", "*",
                             "/", "%", "<", ">", "!"}) {
      if (!At(sign)) continue;
      return Fail(line_, "the operator ", sign, " is not supported yet");
    }
    absl::string_view after = rest_;
    TakeUtf8(&after);
    const size_t size = std::max(NameSize(), rest_.size() - after.size());
    Fail(line_, "expected ", wanted, ", found ",
         At("\"") ? "a quote" : Quoted(rest_.substr(0, size)));
  }

  void Expect(absl::string_view sign) {
    if (!Take(sign)) Unexpected(Quoted(sign));
  }

  void SkipSpace() {
    for (;;) {
      Advance(IndentOf(rest_));
      if (At("#") || At("//")) Advance(rest_.find('\n'));
      if (!At("/*")) return;
      const size_t end = rest_.find("*/", 2);
      if (end == rest_.npos) return Fail(line_, "the comment has no \"*/\"");
      Advance(end + 2);
    }
  }

  void SkipLines() {
    do {
      SkipSpace();
    } while (Take("\n"));
  }

  size_t NameSize() const {
    size_t size = 0;
    while (size == 0 ? BeginsName(Peek()) : ContinuesName(Peek(size))) ++size;
    return size;
  }

  std::string Name() {
    if (!BeginsName(Peek())) Unexpected("a name");
    return std::string(Advance(NameSize()));
  }

  void Members(Syntax& block, int depth) {
    for (SkipLines(); !rest_.empty() && !At("}"); SkipLines()) {
      block.parts.push_back(Member(depth));
      SkipSpace();
      if (!rest_.empty() && !At("\n") && !At("}")) Unexpected("a new line");
    }
  }

  Syntax Member(int depth) {
    if (!Enter(depth)) return {};
    Syntax member{.kind = Syntax::kAttribute, .line = line_, .text = Name()};
    SkipSpace();
    if (Take("=")) {
      SkipSpace();
      member.parts.push_back(Expression(depth + 1));
      return member;
    }
    member.kind = Syntax::kBlock;
    if (At("\"") || BeginsName(Peek())) member.label = Label(depth);
    SkipSpace();
    if (!Take("{")) Unexpected(member.label ? "\"{\"" : "\"=\" or \"{\"");
    Members(member, depth + 1);
    if (!Take("}")) {
      Fail(member.line, "the block ", Quoted(member.text), " has no \"}\"");
    }
    return member;
  }

  std::string Label(int depth) {
    if (!At("\"")) return Name();
    const Syntax label = QuotedText(depth);
    if (label.kind != Syntax::kText) {
      Fail(label.line, "a label cannot have \"${\"");
    }
    return label.text;
  }

  Syntax Expression(int depth) {
    if (!Enter(depth)) return {};
    if (At("\"")) return QuotedText(depth);
    if (At("<<")) return Heredoc(depth);
    if (At("{")) return Object(depth);
    if (absl::ascii_isdigit(Peek(At("-") ? 1 : 0))) return Number();
    if (BeginsName(Peek())) return Named(depth);
    Syntax value{.kind = Syntax::kList, .line = line_};
    if (Take("[")) {
      Items(value, "]", depth);
    } else if (Take("(")) {
      value = Enclosed(")", depth);
    } else {
      Unexpected("a value");
    }
    return value;
  }

  Syntax Enclosed(absl::string_view end, int depth) {
    SkipLines();
    Syntax value = Expression(depth + 1);
    SkipLines();
    Expect(end);
    return value;
  }

  Syntax Number() {
    size_t size = 1;
    while (absl::ascii_isalnum(Peek(size)) || Peek(size) == '.' ||
           (absl::ascii_tolower(Peek(size - 1)) == 'e' &&
            (Peek(size) == '-' || Peek(size) == '+'))) {
      ++size;
    }
    const absl::string_view written = Advance(size);
    const std::optional<std::string> plain = PlainNumber(written);
    if (!plain.has_value()) {
      Fail(line_, Quoted(written),
           " is not a number; strings and durations need quotes");
    }
    return {.kind = Syntax::kNumber, .line = line_, .text = plain.value_or("")};
  }

  void RefuseFor() {
    if (At("for ") && BeginsName(Peek(4))) {
      Fail(line_, "\"for\" expressions are not supported yet");
    }
  }

  void Items(Syntax& list, absl::string_view end, int depth) {
    SkipLines();
    RefuseFor();
    while (source_.ok() && !Take(end)) {
      list.parts.push_back(Expression(depth + 1));
      SkipLines();
      if (!Take(",") && !At(end)) Unexpected("\",\" or " + Quoted(end));
      SkipLines();
    }
  }

  Syntax Object(int depth) {
    Syntax object{.kind = Syntax::kObject, .line = line_};
    Advance(1);
    SkipLines();
    RefuseFor();
    while (source_.ok() && !Take("}")) {
      object.parts.push_back(
          BeginsName(Peek())
              ? Syntax{.kind = Syntax::kText, .line = line_, .text = Name()}
              : Expression(depth + 1));
      SkipSpace();
      if (!Take(":")) Expect("=");
      SkipSpace();
      object.parts.push_back(Expression(depth + 1));
      SkipSpace();
      if (!Take(",") && !At("\n") && !At("}")) Unexpected("\",\" or \"}\"");
      SkipLines();
    }
    return object;
  }

  // Parses a keyword, a function call or a reference.
  Syntax Named(int depth) {
    const absl::string_view start = rest_;
    Syntax value{.kind = Syntax::kReference, .line = line_, .text = Name()};
    if (value.text == "null") return {.line = line_};
    if (value.text == "true" || value.text == "false") {
      value.kind = Syntax::kBool;
    } else if (Take("(")) {
      value.kind = Syntax::kCall;
      Items(value, ")", depth);
    } else {
      while (At(".") || At("[")) value.parts.push_back(Step(depth));
      value.label =
          absl::StrCat("${", start.substr(0, start.size() - rest_.size()), "}");
    }
    return value;
  }

  Syntax Step(int depth) {
    if (At(".*") || At("[*")) Fail(line_, "splats (*) are not supported yet");
    if (Take("[")) return Enclosed("]", depth);
    if (!Enter(depth)) return {};
    Advance(1);
    size_t size = 0;
    while (ContinuesName(Peek(size))) ++size;
    if (size == 0) Unexpected("a name");
    return {.kind = Syntax::kText,
            .line = line_,
            .text = std::string(Advance(size))};
  }

  Syntax QuotedText(int depth) {
    Syntax text{.kind = Syntax::kTemplate, .line = line_};
    Advance(1);
    while (source_.ok() && !Take("\"")) {
      if (rest_.empty() || At("\n")) {
        Fail(line_, "the string has no closing quote on its line");
      } else if (At("\\")) {
        Append(text, Escape());
      } else {
        Piece(text, depth);
      }
    }
    return Simplest(std::move(text));
  }

  std::string Escape() {
    const size_t size = Peek(1) == 'u' ? 6 : Peek(1) == 'U' ? 10 : 2;
    const absl::string_view escape = rest_.substr(0, size);
    std::string character;
    if (!absl::StrContains("nrt\"\\uU", Peek(1)) ||
        !absl::CUnescape(escape, &character)) {
      Fail(line_, Quoted(escape),
           " is not a valid escape sequence; write \\\\ for a backslash");
    }
    Advance(size);
    return character;
  }

  Syntax Heredoc(int depth) {
    Syntax text{.kind = Syntax::kTemplate, .line = line_};
    Advance(2);
    const bool flush = Take("-");
    const std::string marker = Name();
    Advance(IndentOf(rest_));
    if (!Take("\n")) Unexpected("a new line after the heredoc's name");
    const size_t behind = BytesFromMarker(marker, text.line);
    // The indexes of the parts that start a non-blank line.
    std::vector<size_t> lines;
    for (bool line_begins = true; rest_.size() > behind;) {
      if (flush && line_begins && Peek(IndentOf(rest_)) != '\n') {
        if (!Enter(depth)) break;
        lines.push_back(text.parts.size());
        text.parts.push_back({.kind = Syntax::kText, .line = line_});
      }
      line_begins = At("\n");
      Piece(text, depth);
    }
    if (rest_.size() < behind) Fail(text.line, "a \"${\" has no \"}\"");
    Advance(rest_.find('\n'));
    Unindent(text, lines);
    return Simplest(std::move(text));
  }

  // Returns the number of bytes from the heredoc's closing line to the end of
  // the text.
  size_t BytesFromMarker(absl::string_view marker, int from) {
    size_t size = rest_.size();
    for (const absl::string_view line : absl::StrSplit(rest_, '\n')) {
      if (absl::StripAsciiWhitespace(line) == marker) return size;
      size -= line.size() + 1;
    }
    Fail(from, "the heredoc has no line ", Quoted(marker), " that ends it");
    return 0;
  }

  static void Unindent(Syntax& text, const std::vector<size_t>& lines) {
    size_t indent = SIZE_MAX;
    for (const size_t i : lines) {
      indent = std::min(indent, IndentOf(text.parts[i].text));
    }
    for (const size_t i : lines) text.parts[i].text.erase(0, indent);
  }

  // Parses one character, escape sequence or interpolation of a string
  // template.
  void Piece(Syntax& text, int depth) {
    if (At("$${") || At("%%{")) {
      Append(text, Advance(3).substr(1));
    } else if (At("%{")) {
      Fail(line_, "directives (%{if}, %{for}) are not supported yet; ",
           "a plain \"%{\" is written \"%%{\"");
    } else if (At("${")) {
      text.parts.push_back(Interpolation(depth));
    } else {
      Append(text, Advance(1));
    }
  }

  Syntax Interpolation(int depth) {
    const absl::string_view start = rest_;
    Advance(2);
    ++interpolations_;
    Syntax value = Enclosed("}", depth);
    --interpolations_;
    if (value.kind == Syntax::kReference) {
      value.label = std::string(start.substr(0, start.size() - rest_.size()));
    }
    // The wrapper keeps "${"a"}" from being merged with the surrounding text.
    Syntax wrapper{.kind = Syntax::kTemplate, .line = value.line};
    wrapper.parts.push_back(std::move(value));
    return wrapper;
  }

  void Append(Syntax& text, absl::string_view characters) {
    if (text.parts.empty() || text.parts.back().kind != Syntax::kText) {
      text.parts.push_back({.kind = Syntax::kText, .line = text.line});
    }
    text.parts.back().text.append(characters.data(), characters.size());
  }

  static Syntax Simplest(Syntax text) {
    if (text.parts.size() == 1) return std::move(text.parts[0]);
    if (text.parts.empty()) text.kind = Syntax::kText;
    return text;
  }

  Source& source_;
  absl::string_view rest_;
  int line_ = 1;
  int interpolations_ = 0;  // The number of open "${".
};

}  // namespace

Syntax ParseHclBody(Source& source) { return HclParser(source).WholeBody(); }

Syntax ParseHclValue(Source& source) { return HclParser(source).WholeValue(); }

}  // namespace jaco::jobs::file
