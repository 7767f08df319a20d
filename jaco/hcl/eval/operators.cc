#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "jaco/hcl/eval/decimal.h"
#include "jaco/hcl/eval/evaluator.h"
#include "jaco/hcl/eval/values.h"

namespace jaco::hcl {
namespace {

Decimal Arithmetic(Source& source, const Syntax& sign, const Decimal& a,
                   const Decimal& b) {
  if (sign.text == "+") return a + b;
  if (sign.text == "-") return a - b;
  if (sign.text == "*") return a * b;
  if (sign.text == "%") return b.Sign() == 0 ? a : a % b;  // As in Nomad.
  if (b.Sign() != 0) return a / b;
  source.Fail(sign.line, "division by zero");
  return b;
}

Value Operate(Source& source, const Syntax& sign, Value left, Value right) {
  const std::string& text = sign.text;
  if (text == "==" || text == "!=") {
    Normalize(left);
    Normalize(right);
    return BoolValue((Compare(left, right) == 0) == (text == "=="));
  }
  if (text == "&&" || text == "||") {
    const bool a = IsTrue(source, std::move(left));
    const bool b = IsTrue(source, std::move(right));
    return BoolValue(text == "&&" ? a && b : a || b);
  }
  const Decimal a = DecimalOf(source, std::move(left));
  const Decimal b = DecimalOf(source, std::move(right));
  if (text == "<" || text == ">=") return BoolValue((a < b) == (text == "<"));
  if (text == ">" || text == "<=") return BoolValue((b < a) == (text == ">"));
  return NumberValue(Arithmetic(source, sign, a, b).Text());
}

}  // namespace

Value Evaluator::Unary(const Syntax& syntax, int depth) {
  Value operand = Of(syntax.parts[0], depth + 1);
  if (syntax.text == "!") {
    return BoolValue(!IsTrue(source_, std::move(operand)));
  }
  return NumberValue(
      (Decimal("0") - DecimalOf(source_, std::move(operand))).Text());
}

Value Evaluator::Operations(const Syntax& syntax, int depth) {
  Value result = Of(syntax.parts[0], depth + 1);
  for (size_t i = 1; i < syntax.parts.size() && source_.ok(); i += 2) {
    const Syntax& sign = syntax.parts[i];
    result = Operate(source_, sign, std::move(result),
                     Of(syntax.parts[i + 1], depth + 1));
    result.line = sign.line;
    source_.Spend(sign.line, result.text.size());
  }
  return result;
}

Value Evaluator::Condition(const Syntax& syntax, int depth) {
  const bool holds = IsTrue(source_, Of(syntax.parts[0], depth + 1));
  Value result = Of(syntax.parts[holds ? 1 : 2], depth + 1);
  if (syntax.text == "if") return result;  // A directive always gives a string.
  // The other result contributes its type, but not its errors.
  std::optional<Value> other = Attempt(syntax.parts[holds ? 2 : 1], depth + 1);
  if (other.has_value() && !Unify({&result, &*other})) {
    source_.Fail(syntax.line,
                 "the results of the condition have different types: ",
                 Shown(result), " and ", Shown(*other));
  }
  Normalize(result);
  return source_.Copy(result, 0, depth);
}

}  // namespace jaco::hcl
