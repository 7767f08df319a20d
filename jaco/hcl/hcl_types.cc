#include "jaco/hcl/hcl_types.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace jaco::jobs::file {
namespace {

std::string Misfit(const Syntax& type, const Value& value) {
  return absl::StrCat(Shown(value), " is not a valid ", type.text);
}

std::string ConvertScalar(const Syntax& type, Value& value) {
  if (!value.IsScalar()) return Misfit(type, value);
  if (type.text == "number") {
    const std::optional<std::string> plain = PlainNumber(value.text);
    if (!plain.has_value()) return Misfit(type, value);
    value.kind = Value::kNumber;
    value.text = *plain;
  } else if (type.text == "bool") {
    if (value.kind == Value::kText && value.text == "1") value.text = "true";
    if (value.kind == Value::kText && value.text == "0") value.text = "false";
    if (value.text != "true" && value.text != "false") {
      return Misfit(type, value);
    }
    value.kind = Value::kBool;
  } else {
    value.kind = Value::kText;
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
    if (name == "object" && inner.kind == Syntax::kObject) {
      for (size_t i = 1; i < inner.parts.size(); i += 2) {
        CheckType(source, inner.parts[i]);
      }
      return;
    }
  }
  source.Fail(type.line, "the type ", Quoted(name),
              " is not supported; the types ",
              "are string, number, bool, any, list(T), set(T), map(T) and ",
              "object({...}), all without quotes");
}

std::string ConvertTo(const Syntax& type, Value& value) {
  if (type.text == "any" || value.kind == Value::kNull) return "";
  if (type.kind == Syntax::kReference) return ConvertScalar(type, value);
  const bool keyed = type.text == "map" || type.text == "object";
  if (value.kind != (keyed ? Value::kObject : Value::kList)) {
    return Misfit(type, value);
  }
  if (type.text == "object") return ConvertObject(type.parts[0], value);
  for (Value& item : value.items) {
    std::string misfit = ConvertTo(type.parts[0], item);
    if (!misfit.empty()) return misfit;
  }
  if (type.text == "set") MakeSet(value.items);
  return "";
}

}  // namespace jaco::jobs::file
