#include "jaco/hcl/hcl_types.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "jaco/hcl/eval/values.h"

namespace jaco::hcl {
namespace {

std::string Misfit(const Syntax& type, const Value& value) {
  return absl::StrCat(Shown(value), " is not a valid ", type.text);
}

std::string ConvertScalar(const Syntax& type, Value& value) {
  const Value::Kind kind = type.text == "number" ? Value::kNumber
                           : type.text == "bool" ? Value::kBool
                                                 : Value::kText;
  return Coerce(kind, value) ? "" : Misfit(type, value);
}

std::string ConvertTuple(const Syntax& types, Value& value) {
  if (types.parts.size() != value.items.size()) {
    return absl::StrCat("the tuple takes ", types.parts.size(), " items, not ",
                        value.items.size());
  }
  for (size_t i = 0; i < value.items.size(); ++i) {
    std::string misfit = ConvertTo(types.parts[i], value.items[i]);
    if (!misfit.empty()) return misfit;
  }
  return "";
}

// Converts an object. As in HCL, members that are not in the type are dropped.
std::string ConvertObject(const Syntax& members, Value& value) {
  std::map<std::string, Value> given;
  for (Value& item : value.items) std::swap(given[item.name], item);
  value.items.clear();
  for (size_t i = 0; i < members.parts.size(); i += 2) {
    const std::string& name = members.parts[i].text;
    auto member = given.extract(name);
    if (member.empty()) return Quoted(name) + " is missing";
    std::string misfit = ConvertTo(members.parts[i + 1], member.mapped());
    if (!misfit.empty()) return misfit;
    value.items.push_back(std::move(member.mapped()));
  }
  return "";
}

void MakeSet(std::vector<Value>& items) {
  if (!std::all_of(items.begin(), items.end(),
                   [](const Value& item) { return item.IsScalar(); })) {
    return;
  }
  // Sort numbers by their digit count first, so that they sort numerically.
  std::map<std::pair<size_t, std::string>, Value> sorted;
  for (const Value& item : items) {
    const size_t digits = std::min(item.text.find('.'), item.text.size());
    sorted[{item.kind == Value::kNumber ? digits : 0, item.text}] = item;
  }
  items.clear();
  for (auto& [key, item] : sorted) items.push_back(std::move(item));
}

}  // namespace

void CheckType(Source& source, const Syntax& type) {
  if (!source.Work(type.line, 1)) return;
  const std::string& name = type.text;
  if (type.kind == Syntax::kReference && type.parts.empty() &&
      (name == "string" || name == "number" || name == "bool" ||
       name == "any")) {
    return;
  }
  if (type.kind == Syntax::kCall && type.parts.size() == 1) {
    const Syntax& inner = type.parts[0];
    if (name == "list" || name == "set" || name == "map") {
      return CheckType(source, inner);
    }
    if (name == "tuple" && inner.kind == Syntax::kList) {
      for (const Syntax& part : inner.parts) CheckType(source, part);
      return;
    }
    if (name == "object" && inner.kind == Syntax::kObject) {
      for (size_t i = 1; i < inner.parts.size(); i += 2) {
        CheckType(source, inner.parts[i]);
      }
      return;
    }
  }
  source.Fail(type.line, "the type ", Quoted(name),
              " is not supported; the types ",
              "are string, number, bool, any, list(T), set(T), map(T), ",
              "tuple([...]) and object({...}), all without quotes");
}

std::string ConvertTo(const Syntax& type, Value& value) {
  if (type.text == "any" || value.kind == Value::kNull) return "";
  if (type.kind == Syntax::kReference) return ConvertScalar(type, value);
  const bool keyed = type.text == "map" || type.text == "object";
  if (value.kind != (keyed ? Value::kObject : Value::kList)) {
    return Misfit(type, value);
  }
  value.typing = Value::kMixed;
  if (type.text == "object") return ConvertObject(type.parts[0], value);
  if (type.text == "tuple") return ConvertTuple(type.parts[0], value);
  value.typing = type.text == "set" ? Value::kSet : Value::kUniform;
  for (Value& item : value.items) {
    std::string misfit = ConvertTo(type.parts[0], item);
    if (!misfit.empty()) return misfit;
  }
  if (type.text == "set") MakeSet(value.items);
  return "";
}

}  // namespace jaco::hcl
