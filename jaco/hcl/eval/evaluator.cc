#include "jaco/hcl/eval/evaluator.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/functions/function.h"
#include "jaco/hcl/hcl_types.h"

namespace jaco::hcl {
namespace {

// Gives the items of each list, map and set in `value` one type.
bool UnifyNested(Value& value) {
  return std::all_of(value.items.begin(), value.items.end(), UnifyNested) &&
         (value.typing == Value::kMixed || UnifyItems(value));
}

}  // namespace

Value Evaluator::Of(const Syntax& syntax, int depth) {
  const int line = syntax.line;
  const bool allowed = source_.Allows(line, depth) && source_.Work(line, 1) &&
                       source_.Spend(line, kValueBytes + syntax.text.size());
  Value value = allowed ? Dispatch(syntax, depth) : Value();
  value.line = line;
  if (syntax.kind == Syntax::kAttribute) value.name = syntax.text;
  return value;
}

Value Evaluator::Dispatch(const Syntax& syntax, int depth) {
  switch (syntax.kind) {
    case Syntax::kBool:
      return BoolValue(syntax.text == "true");
    case Syntax::kNumber:
      return NumberValue(syntax.text);
    case Syntax::kText:
      return TextValue(syntax.text);
    case Syntax::kTemplate:
      return Template(syntax, depth);
    case Syntax::kList:
      return List(syntax, depth);
    case Syntax::kObject:
      return Object(syntax, depth);
    case Syntax::kReference:
      return Reference(syntax, depth);
    case Syntax::kCall:
      return Invoke(syntax, depth);
    case Syntax::kTraversal:
      return Select(Of(syntax.parts[0], depth + 1),
                    absl::MakeSpan(syntax.parts).subspan(1), syntax.line,
                    depth);
    case Syntax::kUnary:
      return Unary(syntax, depth);
    case Syntax::kOperations:
      return Operations(syntax, depth);
    case Syntax::kCondition:
      return Condition(syntax, depth);
    case Syntax::kFor:
      return For(syntax, depth);
    case Syntax::kRepetition:
      return Repetition(syntax, depth);
    case Syntax::kAttribute:
      return Of(syntax.parts[0], depth + 1);
    case Syntax::kBlock:
      return Block(syntax, depth);
    case Syntax::kExpansion:
    case Syntax::kSplat:
    case Syntax::kDirective:
      source_.Refuse(syntax.line, "\"...\" and splats are not allowed here");
      break;
    case Syntax::kNull:
      break;
  }
  return {};
}

std::string Evaluator::TextOf(const Syntax& syntax, int depth) {
  return As(source_, Value::kText, Of(syntax, depth)).text;
}

std::optional<Value> Evaluator::Attempt(const Syntax& syntax, int depth) {
  if (!source_.ok()) return std::nullopt;
  source_.BeginAttempt();
  Value value = Of(syntax, depth);
  if (!source_.EndAttempt()) return std::nullopt;
  return value;
}

Value Evaluator::Template(const Syntax& syntax, int depth) {
  // A string that consists only of "${x}" evaluates to x and keeps x's type.
  if (syntax.parts.size() == 1) return Of(syntax.parts[0], depth + 1);
  Value text = TextValue("");
  for (const Syntax& part : syntax.parts) {
    if (!source_.ok()) break;
    text.text += TextOf(part, depth);
  }
  return text;
}

Value Evaluator::List(const Syntax& syntax, int depth) {
  Value list = EmptyList();
  for (const Syntax& part : syntax.parts) {
    if (!source_.ok()) break;
    if (part.kind == Syntax::kExpansion) {
      Value rest = As(source_, Value::kList, Of(part.parts[0], depth + 1));
      for (Value& item : rest.items) list.items.push_back(std::move(item));
    } else if (part.kind == Syntax::kBlock && part.text == "dynamic") {
      ExpandDynamic(part, depth + 1, list);
    } else {
      list.items.push_back(Of(part, depth + 1));
    }
  }
  return list;
}

Value Evaluator::Object(const Syntax& syntax, int depth) {
  Value object{.kind = Value::kObject};
  std::set<std::string> names;
  for (size_t i = 0; i < syntax.parts.size() && source_.ok(); i += 2) {
    const std::string name = TextOf(syntax.parts[i], depth + 1);
    AddMember(object, name, Of(syntax.parts[i + 1], depth + 1));
    if (names.insert(name).second) continue;
    source_.Refuse(syntax.parts[i].line, Quoted(name) + " is set twice");
  }
  return object;
}

Value Evaluator::Block(const Syntax& syntax, int depth) {
  Value block = List(syntax, depth);
  block.kind = Value::kObject;
  block.name = syntax.text;
  block.block = true;
  block.label = syntax.label;
  if (block.label.has_value()) source_.Spend(syntax.line, block.label->size());
  return block;
}

Value Evaluator::Invoke(const Syntax& syntax, int depth) {
  // These three functions take expressions instead of values.
  if (syntax.text == "try") return Try(syntax, depth);
  if (syntax.text == "convert") return Convert(syntax, depth);
  if (syntax.text == "can") {
    if (syntax.parts.size() == 1) {
      return BoolValue(Attempt(syntax.parts[0], depth + 1).has_value());
    }
    source_.Fail(syntax.line, "can takes one expression");
    return {};
  }
  Call call{source_, files_, syntax.text, syntax.line,
            List(syntax, depth).items};
  return source_.Copy(CallFunction(call), syntax.line, depth);
}

Value Evaluator::Try(const Syntax& syntax, int depth) {
  for (const Syntax& part : syntax.parts) {
    if (&part == &syntax.parts.back()) return Of(part, depth + 1);
    std::optional<Value> value = Attempt(part, depth + 1);
    if (value.has_value()) return *std::move(value);
  }
  source_.Fail(syntax.line, "try takes at least one expression");
  return {};
}

Value Evaluator::Convert(const Syntax& syntax, int depth) {
  if (syntax.parts.size() != 2) {
    source_.Fail(syntax.line, "convert takes a value and a type");
    return {};
  }
  CheckType(source_, syntax.parts[1]);
  Value value = Of(syntax.parts[0], depth + 1);
  if (!source_.ok()) return {};
  std::string misfit = ConvertTo(syntax.parts[1], value);
  if (misfit.empty() && !UnifyNested(value)) {
    misfit = "the items have no type in common";
  }
  if (!misfit.empty()) source_.Fail(syntax.line, "convert: ", misfit);
  Normalize(value);
  return source_.Copy(value, syntax.line, depth);
}

}  // namespace jaco::hcl
