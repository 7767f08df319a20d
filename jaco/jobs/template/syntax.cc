#include "jaco/jobs/template/syntax.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/template/literals.h"

namespace jaco::jobs::tmpl {
namespace {

constexpr int kNestingMax = 64;

Term ConstantTerm(const Value& value) {
  return {.kind = Term::kConstant, .constant = value};
}

void AddFields(absl::string_view path, Term& term) {
  for (const absl::string_view field : absl::StrSplit(path, '.')) {
    if (!field.empty()) term.fields.emplace_back(field);
  }
}

bool IsBlank(const std::vector<Piece>& pieces) {
  return std::all_of(pieces.begin(), pieces.end(), [](const Piece& piece) {
    return piece.kind == Piece::kText &&
           absl::StripAsciiWhitespace(piece.text).empty();
  });
}

bool StartsAsNumber(absl::string_view word) {
  const size_t first = word.find_first_not_of("+-.");
  return first != word.npos &&
         absl::ascii_isdigit(static_cast<unsigned char>(word[first]));
}

class Parser {
 public:
  Parser(absl::string_view text, Dialect dialect, const Delimiters& delimiters)
      : full_(dialect == Dialect::kFull),
        delimiters_(delimiters),
        trimming_close_(absl::StrCat("-", delimiters.right)),
        rest_(text),
        counted_(text.data()) {}

  absl::StatusOr<SyntaxTree> All() && {
    const absl::string_view end = Pieces(tree_.pieces, 0);
    if (!end.empty()) Fail(end, " has no matching if, with or range");
    if (!status_.ok()) return status_;
    return std::move(tree_);
  }

 private:
  int Line() {
    line_ += static_cast<int>(std::count(counted_, rest_.data(), '\n'));
    counted_ = rest_.data();
    return line_;
  }

  // Records an error and discards the remaining input.
  template <typename... Words>
  void Fail(const Words&... words) {
    status_.Update(absl::InvalidArgumentError(
        absl::StrCat("line ", Line(), ": ", words...)));
    rest_.remove_prefix(rest_.size());
  }

  bool Take(absl::string_view sign) {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    return absl::ConsumePrefix(&rest_, sign);
  }

  bool IsOfWord(char c) const {
    const auto byte = static_cast<unsigned char>(c);
    return absl::ascii_isalnum(byte) || c == '_' || c == '.' || c == '$' ||
           c == '-' || (full_ && (c == '+' || !absl::ascii_isascii(byte)));
  }

  // Skips whitespace, and returns true if the right delimiter follows.
  bool AtClose() {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    return absl::StartsWith(rest_, delimiters_.right) ||
           absl::StartsWith(rest_, trimming_close_);
  }

  absl::string_view NextWord() {
    if (AtClose()) return rest_.substr(0, 0);
    size_t size = 0;
    while (size < rest_.size() && IsOfWord(rest_[size])) ++size;
    return rest_.substr(0, size);
  }

  bool TakeWord(absl::string_view word) {
    return NextWord() == word && Take(word);
  }

  void Close() {
    if (Take(trimming_close_)) {
      rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    } else if (!Take(delimiters_.right)) {
      Fail(delimiters_.right, " is expected");
    }
  }

  // Parses a sequence of pieces. Returns the keyword that ended it, "else" or
  // "end", or an empty string at the end of the input.
  absl::string_view Pieces(std::vector<Piece>& pieces, int depth) {
    while (!rest_.empty()) {
      absl::string_view text = rest_.substr(0, rest_.find(delimiters_.left));
      rest_.remove_prefix(text.size());
      const bool acts = absl::ConsumePrefix(&rest_, delimiters_.left);
      if (acts && rest_.size() > 1 && rest_[0] == '-' &&
          absl::ascii_isspace(static_cast<unsigned char>(rest_[1]))) {
        rest_.remove_prefix(1);
        text = absl::StripTrailingAsciiWhitespace(text);
      }
      if (!text.empty()) pieces.push_back({.text = std::string(text)});
      if (!acts) break;
      if (TakeWord("end")) return "end";
      if (TakeWord("else")) return "else";
      if (Take("/*")) {
        rest_.remove_prefix(std::min(rest_.find("*/"), rest_.size()));
        Take("*/");
        Close();
      } else if (full_ && TakeWord("define")) {
        if (depth > 0) Fail("define is not allowed inside a block");
        Definition(TemplateName(), depth);
      } else {
        pieces.push_back(Action(depth));
      }
    }
    return "";
  }

  Piece Action(int depth) {
    Piece piece{.kind = Piece::kAction, .line = Line()};
    if (depth > kNestingMax) Fail("blocks are nested too deep");
    if (full_ && (LoopControl(piece) || TemplateCall(piece, depth)))
      return piece;
    if (TakeWord("if")) {
      piece.kind = Piece::kIf;
    } else if (TakeWord("with")) {
      piece.kind = Piece::kWith;
    } else if (TakeWord("range")) {
      piece.kind = Piece::kRange;
    }
    const bool is_block = piece.kind != Piece::kAction;
    Declarations(piece);
    piece.term = Pipeline(0);
    Close();
    if (is_block) Branches(piece, depth);
    return piece;
  }

  // Parses `break` or `continue`. Returns false if neither comes next.
  bool LoopControl(Piece& piece) {
    const absl::string_view word = NextWord();
    if (word != "break" && word != "continue") return false;
    Take(word);
    if (!in_range_) Fail(word, " is not inside a range");
    piece.kind = word == "break" ? Piece::kBreak : Piece::kContinue;
    Close();
    return true;
  }

  // Parses `template` or `block`. Returns false if neither comes next.
  bool TemplateCall(Piece& piece, int depth) {
    const bool defines = TakeWord("block");
    if (!defines && !TakeWord("template")) return false;
    piece.kind = Piece::kTemplate;
    piece.text = TemplateName();
    piece.term = defines || HasOperand() ? Pipeline(0) : ConstantTerm({});
    defines ? Definition(piece.text, depth) : Close();
    return true;
  }

  std::string TemplateName() {
    if (Take("`")) return Quoted('`');
    if (!Take("\"")) Fail("the name of a template must be a quoted string");
    return Quoted('"');
  }

  // As in Go, a blank definition gives way to another of the same name.
  void Definition(const std::string& name, int depth) {
    const int line = Line();
    const bool in_range = std::exchange(in_range_, false);
    Close();
    std::vector<Piece> body;
    CloseBlock(Pieces(body, depth + 1), line);
    in_range_ = in_range;
    std::vector<Piece>& known = tree_.named[name];
    if (IsBlank(body) && !known.empty()) return;
    if (!IsBlank(known))
      Fail("the template ", Quote(name), " is defined twice");
    known = std::move(body);
  }

  void Declarations(Piece& piece) {
    const absl::string_view start = rest_;
    std::vector<std::string> names;
    while (names.size() < (piece.kind == Piece::kRange ? 2U : 1U) &&
           (names.empty() || Take(",")) && absl::StartsWith(NextWord(), "$")) {
      Take(names.emplace_back(NextWord()));
    }
    if (names.empty()) return;
    piece.declares = Take(":=");
    const bool may_assign = full_ || piece.kind == Piece::kAction;
    if (!piece.declares && !(may_assign && Take("="))) {
      rest_ = start;
      return;
    }
    piece.variables = std::move(names);
  }

  void Branches(Piece& piece, int depth) {
    const bool in_range = in_range_;
    in_range_ |= piece.kind == Piece::kRange;
    absl::string_view end = Pieces(piece.body, depth + 1);
    in_range_ = in_range;
    if (end == "else" &&
        (NextWord() == "if" || (full_ && NextWord() == "with"))) {
      return piece.otherwise.push_back(Action(depth + 1));
    }
    if (end == "else") {
      Close();
      end = Pieces(piece.otherwise, depth + 1);
    }
    CloseBlock(end, piece.line);
  }

  void CloseBlock(absl::string_view end, int line) {
    if (end != "end")
      Fail("the block that starts on line ", line, " has no end");
    Close();
  }

  Term Pipeline(int depth) {
    Term term = Command(depth);
    while (!AtClose() && Take("|")) {
      Term next = Command(++depth);
      if (next.kind != Term::kCall || !next.fields.empty())
        Fail("a function is expected after |");
      next.arguments.push_back(std::move(term));
      term = std::move(next);
    }
    return term;
  }

  bool HasOperand() {
    if (AtClose()) return false;
    return !NextWord().empty() ||
           (!rest_.empty() && absl::StrContains("(\"`'", rest_[0]));
  }

  Term Command(int depth) {
    const bool is_word = !NextWord().empty();
    Term term = Operand(depth);
    while (is_word && term.kind == Term::kCall && HasOperand()) {
      term.arguments.push_back(Operand(depth));
    }
    return term;
  }

  Term Operand(int depth) {
    if (depth > kNestingMax) Fail("an expression is nested too deep");
    if (Take("(")) return Parenthesized(depth + 1);
    if (full_ && Take("'")) return Character();
    if (Take("\"")) return {.text = Quoted('"')};
    if (Take("`")) return {.text = Quoted('`')};
    const absl::string_view word = NextWord();
    Take(word);
    if (!word.empty()) return Word(word);
    Fail("a value is expected");
    return {};
  }

  Term Parenthesized(int depth) {
    Piece target;
    if (full_) Declarations(target);
    Term term = Pipeline(depth);
    if (!target.variables.empty()) {
      Term setter{.kind = target.declares ? Term::kDeclare : Term::kAssign,
                  .text = target.variables[0]};
      setter.arguments.push_back(std::move(term));
      term = std::move(setter);
    }
    if (!Take(")")) Fail(") is expected");
    if (full_ && absl::StartsWith(rest_, ".") && NextWord() != ".") {
      AddFields(NextWord(), term);
      Take(NextWord());
    }
    return term;
  }

  Term Word(absl::string_view word) {
    if (StartsAsNumber(word)) return ConstantTerm(Number(word));
    if (word == "true" || word == "false")
      return ConstantTerm(Value::Bool(word == "true"));
    if (full_ && word == "nil") return ConstantTerm({});
    if (word[0] != '.' && word[0] != '$') {
      return {.kind = Term::kCall, .text = std::string(word)};
    }
    const size_t dot = std::min(word.find('.'), word.size());
    Term term{.kind = Term::kVariable,
              .text = dot == 0 ? "." : std::string(word.substr(0, dot))};
    AddFields(word.substr(dot), term);
    return term;
  }

  Value Number(absl::string_view word) {
    if (!full_) {
      if (int64_t number = 0; absl::SimpleAtoi(word, &number))
        return Value::Integer(number);
    } else if (const std::optional<int64_t> number = ParseInteger(word)) {
      return Value::Integer(*number);
    } else if (word.find_first_of(".eEpP") != word.npos) {
      if (const std::optional<double> real = ParseFloat(word))
        return Value::Float(*real);
    }
    Fail(Quote(word), " is not a valid number");
    return {};
  }

  Term Character() {
    const std::string text = Quoted('\'');
    if (text.size() == 1)
      return ConstantTerm(Value::Integer(static_cast<unsigned char>(text[0])));
    absl::string_view rest = text;
    const char32_t code = rest.empty() ? 0 : TakeUtf8(&rest).value_or(0);
    if (code == 0 || !rest.empty())
      Fail(
          "single quotes enclose one character; use double quotes for a "
          "string");
    return ConstantTerm(Value::Integer(code));
  }

  std::string Quoted(char quote) {
    size_t end = 0;
    while (end < rest_.size() && rest_[end] != quote) {
      end += quote != '`' && rest_[end] == '\\' ? 2 : 1;
    }
    const absl::string_view raw = rest_.substr(0, end);
    std::optional<std::string> text =
        quote == '`' ? std::string(raw) : Unescape(raw);
    if (end >= rest_.size() || !text.has_value() ||
        (!full_ && quote != '`' && !absl::CUnescape(raw, &*text))) {
      Fail("unterminated string or invalid escape sequence");
      return "";
    }
    rest_.remove_prefix(end + 1);
    return *std::move(text);
  }

  const bool full_;
  const Delimiters delimiters_;
  const std::string trimming_close_;
  SyntaxTree tree_;
  bool in_range_ = false;
  absl::string_view rest_;
  const char* counted_;  // Lines up to this position are counted in line_.
  int line_ = 1;
  absl::Status status_;
};

}  // namespace

absl::StatusOr<SyntaxTree> Parse(absl::string_view text, Dialect dialect,
                                 const Delimiters& delimiters) {
  return Parser(text, dialect, delimiters).All();
}

}  // namespace jaco::jobs::tmpl
