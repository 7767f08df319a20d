#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/net/filter/expression.h"

namespace jaco::net {
namespace {

constexpr int kPatternBytesMax = 64 << 10;

bool IsWordByte(char c) {
  return absl::ascii_isalnum(c) || c == '_' || c == '/';
}

// Unlike in C, a hexadecimal escape ends after two digits. Returns false if an
// escape is invalid.
bool GoUnescape(absl::string_view raw, std::string& text) {
  text.clear();
  while (!raw.empty()) {
    size_t end = 0;
    while (end < raw.size() && raw.substr(end, 2) != "\\x") {
      end += raw[end] == '\\' ? 2 : 1;
    }
    end = std::min(end + 4, raw.size());
    std::string part;
    if (!absl::CUnescape(raw.substr(0, end), &part)) return false;
    text += part;
    raw.remove_prefix(end);
  }
  return true;
}

// A recursive descent parser. An error discards the remaining input, which ends
// all loops.
class FilterParser {
 public:
  explicit FilterParser(absl::string_view text)
      : size_(text.size()), rest_(text) {}

  absl::StatusOr<FilterExpression> Parse() {
    if (size_ > kFilterBytesMax)
      Expected(absl::StrCat("at most ", kFilterBytesMax, " bytes"));
    FilterExpression expression = Chain(kOr, 0);
    SkipSpaces();
    if (!rest_.empty()) Expected("and, or, or the end");
    if (!status_.ok()) return status_;
    return expression;
  }

 private:
  using enum FilterExpression::Kind;

  // A selector or a literal. The operator decides which one it is.
  struct Operand {
    std::string text;
    std::vector<std::string> path;  // Empty if it cannot be a selector.
  };

  void Expected(absl::string_view what) {
    status_.Update(
        MakeError(ErrorCode::kValidationFailed,
                  absl::StrCat("failed to read filter expression: column ",
                               size_ - rest_.size() + 1, ": expected ", what)));
    rest_ = "";
  }

  void SkipSpaces() { rest_ = absl::StripLeadingAsciiWhitespace(rest_); }

  bool Accept(absl::string_view token) {
    SkipSpaces();
    const bool continues = IsWordByte(token.back()) &&
                           rest_.size() > token.size() &&
                           IsWordByte(rest_[token.size()]);
    return !continues && absl::ConsumePrefix(&rest_, token);
  }

  void Require(absl::string_view token) {
    if (!Accept(token)) Expected(token);
  }

  std::string Word() {
    std::string word(rest_.begin(),
                     std::ranges::find_if_not(rest_, IsWordByte));
    rest_.remove_prefix(word.size());
    if (word.empty()) Expected("a name, a number or a string");
    return word;
  }

  bool AtString() {
    SkipSpaces();
    return absl::StartsWith(rest_, "\"") || absl::StartsWith(rest_, "`");
  }

  std::string String() {
    const size_t end = AtString() ? rest_.find(rest_[0], 1) : rest_.npos;
    if (end == rest_.npos) {
      Expected("a string in quotes");
      return "";
    }
    const absl::string_view raw = rest_.substr(1, end - 1);
    std::string text(raw);
    const bool valid = rest_[0] == '`' || GoUnescape(raw, text);
    rest_.remove_prefix(end + 1);
    if (!valid) Expected("valid escapes; use backticks for a raw string");
    return text;
  }

  // A string that starts with a slash can also be a JSON pointer.
  Operand QuotedOperand() {
    Operand operand{String(), {}};
    absl::string_view pointer = operand.text;
    if (!absl::ConsumePrefix(&pointer, "/")) return operand;
    operand.path = absl::StrSplit(pointer, '/');
    for (std::string& part : operand.path) {
      absl::StrReplaceAll({{"~1", "/"}, {"~0", "~"}}, &part);
    }
    return operand;
  }

  Operand NextOperand() {
    if (AtString()) return QuotedOperand();
    Operand operand{Accept("-") ? "-" : "", {}};
    operand.text += operand.path.emplace_back(Word());
    while (true) {
      if (absl::ConsumePrefix(&rest_, ".")) {
        operand.path.push_back(Word());
      } else if (absl::ConsumePrefix(&rest_, "[")) {
        operand.path.push_back(String());
        Require("]");
      } else {
        break;
      }
      absl::StrAppend(&operand.text, ".", operand.path.back());
    }
    if (!absl::ascii_isalpha(operand.text[0])) operand.path.clear();
    return operand;
  }

  std::vector<std::string> Selector(Operand operand) {
    if (operand.path.empty()) Expected("the name of a field");
    return std::move(operand.path);
  }

  FilterExpression Chain(FilterExpression::Kind kind, int depth) {
    FilterExpression chain{.kind = kind};
    do {
      chain.operands.push_back(kind == kOr ? Chain(kAnd, depth) : Term(depth));
    } while (Accept(kind == kOr ? "or" : "and"));
    if (chain.operands.size() == 1) return std::move(chain.operands.front());
    return chain;
  }

  FilterExpression Term(int depth) {
    if (depth > kFilterDepthMax)
      Expected(absl::StrCat("at most ", kFilterDepthMax, " nested levels"));
    if (Accept("not")) {
      FilterExpression term = Term(depth + 1);
      term.negated = !term.negated;
      return term;
    }
    if (Accept("any")) return Quantifier(kAny, depth);
    if (Accept("all")) return Quantifier(kAll, depth);
    if (!Accept("(")) return Comparison();
    FilterExpression inner = Chain(kOr, depth + 1);
    Require(")");
    return inner;
  }

  FilterExpression Quantifier(FilterExpression::Kind kind, int depth) {
    FilterExpression term{.kind = kind, .selector = Selector(NextOperand())};
    Require("as");
    do {
      SkipSpaces();
      term.names.push_back(Word());
    } while (term.names.size() < 2 && Accept(","));
    Require("{");
    term.operands.push_back(Chain(kOr, depth + 1));
    Require("}");
    return term;
  }

  FilterExpression Comparison() {
    Operand left = NextOperand();
    FilterExpression term;
    if (Accept("is")) {
      term.negated = Accept("not");
      term.kind = Accept("nil") ? kNil : kEmpty;
      if (term.kind == kEmpty && !Accept("empty")) Expected("empty or nil");
      term.selector = Selector(std::move(left));
      return term;
    }
    bool reversed = false;
    term.negated = Accept("!=");
    if (!term.negated && !Accept("==")) {
      term.negated = Accept("not");
      reversed = Accept("in");
      term.kind = reversed || Accept("contains") ? kContains : kMatches;
      if (term.kind == kMatches && !Accept("matches"))
        Expected("==, !=, contains, in, is or matches");
    }
    Operand right = NextOperand();
    if (reversed) std::swap(left, right);
    term.selector = Selector(std::move(left));
    term.literal = std::move(right.text);
    if (term.kind == kMatches) term.pattern = Compile(term.literal);
    return term;
  }

  std::unique_ptr<RE2> Compile(const std::string& text) {
    RE2::Options options(RE2::Quiet);
    options.set_max_mem(kPatternBytesMax);
    auto pattern = std::make_unique<RE2>(text, options);
    if (!pattern->ok())
      Expected("a regular expression: " + absl::CHexEscape(pattern->error()));
    return pattern;
  }

  const size_t size_;
  absl::string_view rest_;
  absl::Status status_;
};

}  // namespace

absl::StatusOr<FilterExpression> ParseFilter(absl::string_view text) {
  return FilterParser(text).Parse();
}

}  // namespace jaco::net
