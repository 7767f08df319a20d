#include "jaco/hcl/eval/values.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace jaco::hcl {
namespace {

int CompareNumbers(absl::string_view a, absl::string_view b) {
  const bool negative = absl::ConsumePrefix(&a, "-");
  if (negative != absl::ConsumePrefix(&b, "-")) return negative ? -1 : 1;
  if (negative) std::swap(a, b);
  // Scan only as far as the shorter whole part, which belongs to the smaller
  // number.
  for (size_t i = 0;; ++i) {
    const bool a_ends = i == a.size() || a[i] == '.';
    const bool b_ends = i == b.size() || b[i] == '.';
    if (a_ends != b_ends) return a_ends ? -1 : 1;
    if (a_ends) return a.compare(b);
  }
}

bool HaveSameKeys(const Value& a, const Value& b) {
  if (a.items.size() != b.items.size()) return false;
  for (size_t i = 0; a.kind == Value::kObject && i < a.items.size(); ++i) {
    if (a.items[i].name != b.items[i].name) return false;
  }
  return true;
}

// Tuples or objects of one shape are unified item by item. Any other
// collections become lists, maps or sets.
bool UnifyCollections(const std::vector<Value*>& values) {
  bool one_shape = true;
  bool has_list = false;
  bool has_set = false;
  for (Value* value : values) {
    Normalize(*value);
    has_list |= value->typing == Value::kUniform;
    has_set |= value->typing == Value::kSet;
    one_shape &=
        value->typing == Value::kMixed && HaveSameKeys(*value, *values[0]);
  }
  std::vector<std::vector<Value*>> columns(one_shape ? values[0]->items.size()
                                                     : 1);
  for (Value* value : values) {
    if (!one_shape) {
      value->typing = has_set && !has_list ? Value::kSet : Value::kUniform;
    }
    for (size_t i = 0; i < value->items.size(); ++i) {
      columns[one_shape ? i : 0].push_back(&value->items[i]);
    }
  }
  return std::all_of(columns.begin(), columns.end(), Unify);
}

bool NamePrecedes(const Value& a, const Value& b) { return a.name < b.name; }

}  // namespace

Value TextValue(absl::string_view text) {
  return {.kind = Value::kText, .text = std::string(text)};
}

Value BoolValue(bool truth) {
  return {.kind = Value::kBool, .text = truth ? "true" : "false"};
}

Value NumberValue(std::string plain) {
  return {.kind = Value::kNumber, .text = std::move(plain)};
}

Value CountValue(size_t count) { return NumberValue(absl::StrCat(count)); }

Value EmptyList(Value::Typing typing) {
  return {.kind = Value::kList, .typing = typing};
}

void AddMember(Value& object, absl::string_view name, Value member) {
  member.name = std::string(name);
  object.items.push_back(std::move(member));
}

bool Coerce(Value::Kind kind, Value& value) {
  if (kind == Value::kNull || kind == Value::kList || kind == Value::kObject ||
      !value.IsScalar()) {
    return value.kind == kind;
  }
  if (kind == Value::kNumber) {
    std::optional<std::string> plain = PlainNumber(value.text);
    if (!plain.has_value()) return false;
    value.text = *std::move(plain);
  } else if (kind == Value::kBool) {
    if (value.kind == Value::kText && value.text == "1") value.text = "true";
    if (value.kind == Value::kText && value.text == "0") value.text = "false";
    if (value.text != "true" && value.text != "false") return false;
  }
  value.kind = kind;
  return true;
}

Value As(Source& source, Value::Kind kind, Value value) {
  static constexpr const char* kNames[] = {
      "null", "true or false", "a number", "a string", "a list", "a map"};
  if (Coerce(kind, value)) return value;
  source.Fail(value.line, "expected ", kNames[kind], ", found ", Shown(value));
  return {};
}

bool IsTrue(Source& source, Value value) {
  return As(source, Value::kBool, std::move(value)).text == "true";
}

bool Unify(const std::vector<Value*>& values) {
  std::vector<Value*> present;
  bool has_text = false;
  for (Value* value : values) {
    if (value->kind != Value::kNull) present.push_back(value);
    has_text |= value->kind == Value::kText;
  }
  if (present.size() < 2) return true;
  for (Value* value : present) {
    if (has_text && value->IsScalar()) value->kind = Value::kText;
    if (value->kind != present[0]->kind) return false;
  }
  return present[0]->IsScalar() || UnifyCollections(present);
}

bool UnifyItems(Value& collection) {
  std::vector<Value*> items;
  items.reserve(collection.items.size());
  for (Value& item : collection.items) items.push_back(&item);
  return Unify(items);
}

void Normalize(Value& value) {
  for (Value& item : value.items) Normalize(item);
  if (value.kind != Value::kObject && value.typing != Value::kSet) return;
  const auto order = value.kind == Value::kObject ? NamePrecedes : Precedes;
  std::set<Value, decltype(&Precedes)> sorted(order);
  for (; !value.items.empty(); value.items.pop_back()) {
    sorted.insert(sorted.begin(), std::move(value.items.back()));
  }
  while (!sorted.empty()) {
    value.items.push_back(std::move(sorted.extract(sorted.begin()).value()));
  }
}

int Compare(const Value& a, const Value& b) {
  if (a.kind != b.kind) return a.kind > b.kind ? -1 : 1;  // Null is last.
  if (a.typing != b.typing) return a.typing < b.typing ? -1 : 1;
  if (a.kind == Value::kNumber) return CompareNumbers(a.text, b.text);
  if (a.IsScalar()) return a.text.compare(b.text);
  for (size_t i = 0; i < std::min(a.items.size(), b.items.size()); ++i) {
    int order =
        a.kind == Value::kObject ? a.items[i].name.compare(b.items[i].name) : 0;
    if (order == 0) order = Compare(a.items[i], b.items[i]);
    if (order != 0) return order;
  }
  // In Nomad's sets, a list comes before its own prefix.
  return static_cast<int>(b.items.size()) - static_cast<int>(a.items.size());
}

bool Precedes(const Value& a, const Value& b) { return Compare(a, b) < 0; }

const Value* ItemOf(Source& source, const Value& whole, const Value& key) {
  size_t index = 0;
  if (whole.kind == Value::kList && absl::SimpleAtoi(key.text, &index) &&
      index < whole.items.size()) {
    return &whole.items[index];
  }
  // Charge the linear search, so that many lookups cannot take too long.
  if (whole.kind == Value::kObject &&
      source.Spend(key.line, whole.items.size())) {
    for (const Value& item : whole.items) {
      if (item.name == key.text) return &item;
    }
  }
  source.Fail(key.line, "there is no item ", Quoted(key.text), " in ",
              Shown(whole));
  return nullptr;
}

}  // namespace jaco::hcl
