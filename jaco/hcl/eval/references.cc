#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "jaco/hcl/eval/evaluator.h"
#include "jaco/hcl/eval/values.h"

namespace jaco::hcl {

std::string NearestDefinition(const std::string& name,
                              const Definitions& definitions) {
  std::vector<std::string> names;
  names.reserve(definitions.size());
  for (const auto& [other, definition] : definitions) names.push_back(other);
  return DidYouMean(name, names);
}

const Value* Evaluator::Resolve(const std::string& name, Definition& local,
                                int depth) {
  if (local.evaluating) {
    source_.Refuse(local.line, absl::StrCat("the local ", Quoted(name),
                                            " depends on itself"));
  } else if (!local.value.has_value()) {
    // A local does not see the loop variables of the expression that uses it.
    std::vector<Binding> outer = std::exchange(bindings_, {});
    local.evaluating = true;
    Value value = Of(*local.syntax, depth + 1);
    local.evaluating = false;
    bindings_ = std::move(outer);
    if (source_.ok()) local.value = std::move(value);
  }
  return source_.ok() ? &*local.value : nullptr;
}

Value Evaluator::Reference(const Syntax& syntax, int depth) {
  for (size_t i = bindings_.size(); i > 0; --i) {
    if (bindings_[i - 1].name != syntax.text) continue;
    return Select(*bindings_[i - 1].value, syntax.parts, syntax.line, depth);
  }
  if (variables_ == nullptr) {
    source_.Fail(syntax.line, "expected a plain value, found the reference ",
                 Quoted(*syntax.label),
                 "; put strings in quotes, and write \"$${\" for \"${\"");
    return {};
  }
  if (syntax.text != "var" && syntax.text != "local") return ForAgent(syntax);
  return Defined(syntax, depth);
}

Value Evaluator::ForAgent(const Syntax& syntax) {
  source_.Spend(syntax.line, syntax.label->size());
  for (const Syntax& key : syntax.parts) {
    if (key.kind == Syntax::kText || key.kind == Syntax::kNumber) continue;
    source_.Fail(syntax.line, "the key in ", Quoted(*syntax.label),
                 " must be a literal");
    break;
  }
  return TextValue(*syntax.label);
}

Value Evaluator::Defined(const Syntax& syntax, int depth) {
  const bool variable = syntax.text == "var";
  Definitions& definitions = variable ? *variables_ : *locals_;
  if (syntax.parts.empty()) {
    source_.Refuse(syntax.line, "expected a name after " + Quoted(syntax.text));
    return {};
  }
  const std::string name = TextOf(syntax.parts[0], depth + 1);
  const auto found = definitions.find(name);
  if (found == definitions.end()) {
    source_.Fail(
        syntax.line, "there is no ", variable ? "variable " : "local ",
        Quoted(name),
        source_.attempting() ? "" : NearestDefinition(name, definitions));
    return {};
  }
  const Value* value = Resolve(name, found->second, depth);
  if (value == nullptr) return {};
  return Select(*value, absl::MakeSpan(syntax.parts).subspan(1), syntax.line,
                depth);
}

Value Evaluator::Select(const Value& whole, absl::Span<const Syntax> keys,
                        int line, int depth) {
  const Value* value = &whole;
  Value splatted;
  for (const Syntax& key : keys) {
    if (key.kind == Syntax::kSplat) {
      splatted = Splat(*value, key, depth + 1);
      value = &splatted;
    } else {
      value = ItemOf(source_, *value,
                     As(source_, Value::kText, Of(key, depth + 1)));
    }
    if (value == nullptr || !source_.ok()) return {};
  }
  Value copy = source_.Copy(*value, line, depth);
  copy.name.clear();
  return copy;
}

Value Evaluator::Splat(const Value& whole, const Syntax& splat, int depth) {
  const bool many = whole.kind == Value::kList;
  Value list = EmptyList(many && whole.typing != Value::kMixed ? Value::kUniform
                                                               : Value::kMixed);
  if (whole.kind == Value::kNull) return list;
  for (const Value& item :
       many ? absl::MakeSpan(whole.items) : absl::MakeSpan(&whole, 1)) {
    if (!source_.Work(splat.line, 1)) break;
    list.items.push_back(Select(item, splat.parts, splat.line, depth));
  }
  return list;
}

}  // namespace jaco::hcl
