#include "jaco/jobs/model/template_syntax.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::jobs::stencil {
namespace {

constexpr int kNestingMax = 64;

bool IsOfWord(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' ||
         c == '.' || c == '$' || c == '-';
}

class Parser {
 public:
  explicit Parser(absl::string_view text)
      : rest_(text), counted_(text.data()) {}

  absl::StatusOr<std::vector<Piece>> All() && {
    std::vector<Piece> pieces;
    const absl::string_view end = Pieces(pieces, 0);
    if (!end.empty()) Fail(end, " has no matching if, with or range");
    if (!status_.ok()) return status_;
    return pieces;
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

  absl::string_view NextWord() {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    if (absl::StartsWith(rest_, "-}}")) return rest_.substr(0, 0);
    return rest_.substr(
        0,
        std::find_if_not(rest_.begin(), rest_.end(), IsOfWord) - rest_.begin());
  }

  bool TakeWord(absl::string_view word) {
    return NextWord() == word && Take(word);
  }

  void Close() {
    if (Take("-}}")) {
      rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    } else if (!Take("}}")) {
      Fail("}} is expected");
    }
  }

  // Parses a sequence of pieces. Returns the keyword that ended it, "else" or
  // "end", or an empty string at the end of the input.
  absl::string_view Pieces(std::vector<Piece>& pieces, int depth) {
    while (!rest_.empty()) {
      absl::string_view text = rest_.substr(0, rest_.find("{{"));
      rest_.remove_prefix(text.size());
      const bool acts = absl::ConsumePrefix(&rest_, "{{");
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
      } else {
        pieces.push_back(Action(depth));
      }
    }
    return "";
  }

  Piece Action(int depth) {
    Piece piece{.kind = Piece::kPrint, .line = Line()};
    if (depth > kNestingMax) Fail("blocks are nested too deep");
    if (TakeWord("if")) {
      piece.kind = Piece::kIf;
    } else if (TakeWord("with")) {
      piece.kind = Piece::kWith;
    } else if (TakeWord("range")) {
      piece.kind = Piece::kRange;
    }
    const bool is_block = piece.kind != Piece::kPrint;
    Declarations(piece);
    piece.term = Pipeline(0);
    Close();
    if (is_block) Branches(piece, depth);
    return piece;
  }

  void Declarations(Piece& piece) {
    const absl::string_view start = rest_;
    std::vector<std::string> names;
    while (names.size() < (piece.kind == Piece::kRange ? 2U : 1U) &&
           (names.empty() || Take(",")) && absl::StartsWith(NextWord(), "$")) {
      Take(names.emplace_back(NextWord()));
    }
    if (names.empty()) return;
    if (Take(":=")) {
      if (piece.kind == Piece::kPrint) piece.kind = Piece::kDeclare;
    } else if (piece.kind == Piece::kPrint && Take("=")) {
      piece.kind = Piece::kAssign;
    } else {
      rest_ = start;
      return;
    }
    piece.variables = std::move(names);
  }

  void Branches(Piece& piece, int depth) {
    absl::string_view end = Pieces(piece.body, depth + 1);
    if (end == "else" && NextWord() == "if") {
      return piece.otherwise.push_back(Action(depth + 1));
    }
    if (end == "else") {
      Close();
      end = Pieces(piece.otherwise, depth + 1);
    }
    if (end != "end")
      Fail("the block that starts on line ", piece.line, " has no end");
    Close();
  }

  Term Pipeline(int depth) {
    Term term = Command(depth);
    while (Take("|")) {
      Term next = Command(++depth);
      if (next.kind != Term::kCall) Fail("a function is expected after |");
      next.arguments.push_back(std::move(term));
      term = std::move(next);
    }
    return term;
  }

  bool HasOperand() {
    return !NextWord().empty() ||
           (!rest_.empty() && absl::StrContains("(\"`", rest_[0]));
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
    if (Take("(")) {
      Term term = Pipeline(depth + 1);
      if (!Take(")")) Fail(") is expected");
      return term;
    }
    if (Take("\"")) return {.text = Quoted('"')};
    if (Take("`")) return {.text = Quoted('`')};
    const absl::string_view word = NextWord();
    Take(word);
    Term term{.kind = Term::kNumber};
    if (word.empty()) Fail("a value is expected");
    if (word.empty() || absl::SimpleAtoi(word, &term.number)) return term;
    if (word == "true" || word == "false") {
      return {.kind = Term::kBool, .number = word == "true" ? 1 : 0};
    }
    if (word[0] != '.' && word[0] != '$') {
      return {.kind = Term::kCall, .text = std::string(word)};
    }
    const size_t dot = std::min(word.find('.'), word.size());
    return {.kind = Term::kPath,
            .text = dot == 0 ? "." : std::string(word.substr(0, dot)),
            .fields = absl::StrSplit(word.substr(dot), '.', absl::SkipEmpty())};
  }

  std::string Quoted(char quote) {
    size_t end = 0;
    while (end < rest_.size() && rest_[end] != quote) {
      end += quote == '"' && rest_[end] == '\\' ? 2 : 1;
    }
    std::string text(rest_.substr(0, end));
    if (end >= rest_.size() ||
        (quote == '"' && !absl::CUnescape(rest_.substr(0, end), &text))) {
      Fail("unterminated string or invalid escape sequence");
      return "";
    }
    rest_.remove_prefix(end + 1);
    return text;
  }

  absl::string_view rest_;
  const char* counted_;  // Lines up to this position are counted in line_.
  int line_ = 1;
  absl::Status status_;
};

}  // namespace

absl::StatusOr<std::vector<Piece>> Parse(absl::string_view text) {
  return Parser(text).All();
}

}  // namespace jaco::jobs::stencil
