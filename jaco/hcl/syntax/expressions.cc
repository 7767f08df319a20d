#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/hcl/syntax/parser.h"

namespace jaco::hcl {
namespace {

struct BinaryOperator {
  absl::string_view sign;
  int precedence = 0;  // 0 if there is no operator.
};

BinaryOperator OperatorAt(absl::string_view text) {
  static constexpr BinaryOperator kOperators[] = {
      {"||", 1}, {"&&", 2}, {"==", 3}, {"!=", 3}, {"<=", 4},
      {">=", 4}, {"<", 4},  {">", 4},  {"+", 5},  {"-", 5},
      {"*", 6},  {"/", 6},  {"%", 6}};
  if (text.empty() || text[0] == '\n') return {};
  for (const BinaryOperator& known : kOperators) {
    if (absl::StartsWith(text, known.sign)) return known;
  }
  return {};
}

}  // namespace

Syntax Parser::Wrapped(Syntax::Kind kind, Syntax part) {
  Syntax whole{.kind = kind, .line = part.line};
  whole.parts.push_back(std::move(part));
  return whole;
}

Syntax Parser::Expression(int depth) {
  Syntax value = Operations(Operand(depth), 1, depth);
  if (!Take("?")) return value;
  Syntax condition = Wrapped(Syntax::kCondition, std::move(value));
  condition.parts.push_back(Expression(depth + 1));
  Expect(":");
  condition.parts.push_back(Expression(depth + 1));
  return condition;
}

Syntax Parser::Operations(Syntax first, int precedence, int depth) {
  BinaryOperator next = OperatorAt(rest_);
  if (next.precedence < precedence) return first;
  Syntax chain = Wrapped(Syntax::kOperations, std::move(first));
  for (; next.precedence >= precedence; next = OperatorAt(rest_)) {
    chain.parts.push_back({.kind = Syntax::kText,
                           .line = line_,
                           .text = std::string(Advance(next.sign.size()))});
    chain.parts.push_back(
        Operations(Operand(depth + 1), next.precedence + 1, depth + 1));
  }
  return chain;
}

Syntax Parser::Operand(int depth) {
  SkipGap();
  if (!Enter(depth)) return {};
  if (At("!") || (At("-") && !absl::ascii_isdigit(Peek(1)))) {
    Syntax unary{
        .kind = Syntax::kUnary, .line = line_, .text = std::string(Advance(1))};
    unary.parts.push_back(Operand(depth + 1));
    return unary;
  }
  Syntax value = Primary(depth);
  if (SkipTo(".[")) {
    value = Wrapped(Syntax::kTraversal, std::move(value));
    Steps(value, ".[", depth);
  }
  SkipGap();
  return value;
}

Syntax Parser::Primary(int depth) {
  if (At("\"")) return QuotedText(depth);
  if (At("<<")) return Heredoc(depth);
  if (At("{")) return Object(depth);
  if (At("-") || absl::ascii_isdigit(Peek())) return Number();
  if (BeginsName(Peek())) return Named(depth);
  if (Take("(")) return Enclosed(")", depth);
  Syntax list{.kind = Syntax::kList, .line = line_};
  if (!Take("[")) Unexpected("a value");
  SkipLines();
  if (AtFor()) return For("]", depth);
  Items(list, "]", depth);
  return list;
}

Syntax Parser::Inner(int depth) {
  const bool outer = std::exchange(multiline_, true);
  Syntax value = Expression(depth + 1);
  multiline_ = outer;
  return value;
}

Syntax Parser::Enclosed(absl::string_view end, int depth) {
  Syntax value = Inner(depth);
  Expect(end);
  return value;
}

Syntax Parser::Number() {
  size_t size = 1;
  while (absl::ascii_isalnum(Peek(size)) ||
         (Peek(size) == '.' && Peek(size + 1) != '.') ||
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

bool Parser::AtFor() const {
  return At("for") && NameSize() == 3 &&
         BeginsName(Peek(rest_.find_first_not_of(" \t\n", 3)));
}

Syntax Parser::ForHead(int depth) {
  Syntax loop{.kind = Syntax::kFor, .line = line_};
  do {
    SkipLines();
    loop.parts.push_back(NameAsText());
    SkipLines();
  } while (loop.parts.size() < 2 && Take(","));
  if (loop.parts.size() < 2) loop.parts.insert(loop.parts.begin(), Syntax());
  if (!TakeWord("in")) Unexpected("\"in\"");
  loop.parts.push_back(Inner(depth));
  loop.parts.push_back({.kind = Syntax::kBool, .line = line_, .text = "true"});
  return loop;
}

Syntax Parser::For(absl::string_view end, int depth) {
  Expect("for");
  Syntax loop = ForHead(depth);
  Expect(":");
  loop.parts.push_back(Inner(depth));
  if (end == "}") {
    Expect("=>");
    loop.parts.push_back(Inner(depth));
    std::swap(loop.parts[Syntax::kResult], loop.parts[Syntax::kResultKey]);
    if (Take("...")) loop.text = "...";
    SkipLines();
  }
  if (TakeWord("if")) loop.parts[Syntax::kFilter] = Inner(depth);
  Expect(end);
  return loop;
}

void Parser::Items(Syntax& list, absl::string_view end, int depth) {
  for (SkipLines(); source_.ok() && !Take(end); SkipLines()) {
    Syntax item = Inner(depth);
    if (list.kind == Syntax::kCall && Take("...")) {
      list.parts.push_back(Wrapped(Syntax::kExpansion, std::move(item)));
      SkipLines();
      return Expect(end);
    }
    list.parts.push_back(std::move(item));
    if (!Take(",") && !At(end)) Unexpected("\",\" or " + Quoted(end));
  }
}

Syntax Parser::Object(int depth) {
  Syntax object{.kind = Syntax::kObject, .line = line_};
  Advance(1);
  SkipLines();
  if (AtFor()) return For("}", depth);
  const bool outer = std::exchange(multiline_, false);
  while (source_.ok() && !Take("}")) {
    object.parts.push_back(ObjectKey(depth));
    SkipSpace();
    if (!Take(":")) Expect("=");
    SkipSpace();
    object.parts.push_back(Expression(depth + 1));
    SkipSpace();
    if (!Take(",") && !At("\n") && !At("}")) Unexpected("\",\" or \"}\"");
    SkipLines();
  }
  multiline_ = outer;
  return object;
}

Syntax Parser::ObjectKey(int depth) {
  if (!BeginsName(Peek())) return Expression(depth + 1);
  const absl::string_view start = rest_;
  Syntax name = NameAsText();
  SkipSpace();
  if (!source_.ok() || At(":") || (At("=") && !At("=="))) return name;
  rest_ = start;
  line_ = name.line;
  Syntax key = Expression(depth + 1);
  if (key.kind == Syntax::kReference && !key.parts.empty()) {
    Fail(key.line,
         "a key with dots needs quotes, or parentheses if it is a reference");
  }
  return key;
}

Syntax Parser::Named(int depth) {
  const absl::string_view start = rest_;
  Syntax value{.kind = Syntax::kReference, .line = line_, .text = Name()};
  if (value.text == "null") return {.line = line_};
  if (value.text == "true" || value.text == "false") {
    value.kind = Syntax::kBool;
  } else if (SkipTo("(") && Take("(")) {
    value.kind = Syntax::kCall;
    Items(value, ")", depth);
  } else {
    Steps(value, ".[", depth);
    value.label =
        absl::StrCat("${", start.substr(0, start.size() - rest_.size()), "}");
  }
  return value;
}

void Parser::Steps(Syntax& value, absl::string_view signs, int depth) {
  while (SkipTo(signs)) value.parts.push_back(Step(depth));
}

Syntax Parser::Step(int depth) {
  if (const bool full = Take("[*]"); full || Take(".*")) {
    Syntax splat{.kind = Syntax::kSplat, .line = line_};
    if (Enter(depth)) Steps(splat, full ? ".[" : ".", depth + 1);
    return splat;
  }
  if (Take("[")) return Enclosed("]", depth);
  if (!Enter(depth)) return {};
  Advance(1);
  size_t size = 0;
  while (ContinuesName(Peek(size))) ++size;
  if (size == 0) Unexpected("a name");
  return {
      .kind = Syntax::kText, .line = line_, .text = std::string(Advance(size))};
}

}  // namespace jaco::hcl
