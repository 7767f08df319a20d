#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/functions/function.h"

namespace jaco::hcl {
namespace {

// Gives the items of all arguments one type.
bool UnifyLists(Call& call) {
  std::vector<Value*> items;
  for (Value& list : call.arguments) {
    for (Value& item : list.items) items.push_back(&item);
  }
  return Unify(items);
}

Value Chunklist(Call& call) {
  const int64_t size = call.Integer(1);
  if (size < 0) return call.Fail("the size ", size, " is negative");
  Value chunks = EmptyList(Value::kUniform);
  for (Value& item : call.arguments[0].items) {
    if (chunks.items.empty() ||
        std::cmp_equal(chunks.items.back().items.size(), size)) {
      chunks.items.push_back(EmptyList(Value::kUniform));
    }
    chunks.items.back().items.push_back(std::move(item));
  }
  return chunks;
}

Value Coalesce(Call& call) {
  Value all{.items = std::move(call.arguments)};
  if (!UnifyItems(all)) return call.Fail("the arguments have different types");
  for (Value& item : all.items) {
    if (item.kind != Value::kNull) return std::move(item);
  }
  return call.Fail("all arguments are null");
}

Value Coalescelist(Call& call) {
  for (Value& item : call.arguments) {
    if (item.kind == Value::kNull) continue;
    Value list = As(call.source, Value::kList, std::move(item));
    if (!list.items.empty()) return list;
  }
  return call.Fail("all lists are empty");
}

Value Compact(Call& call) {
  Value list = EmptyList(Value::kUniform);
  for (Value& item : call.arguments[0].items) {
    if (item.kind == Value::kNull) continue;
    Value text = As(call.source, Value::kText, std::move(item));
    if (!text.text.empty()) list.items.push_back(std::move(text));
  }
  return list;
}

Value Concat(Call& call) {
  Value all = EmptyList(Value::kUniform);
  for (Value& list : call.arguments) {
    if (list.typing == Value::kMixed) all.typing = Value::kMixed;
    for (Value& item : list.items) all.items.push_back(std::move(item));
  }
  const bool scalars =
      std::all_of(all.items.begin(), all.items.end(),
                  [](const Value& item) { return item.IsScalar(); });
  if (all.typing == Value::kUniform && scalars && !UnifyItems(all)) {
    all.typing = Value::kMixed;
  }
  return all;
}

Value Contains(Call& call) {
  for (const Value& item : call.arguments[0].items) {
    if (Compare(item, call.arguments[1]) == 0) return BoolValue(true);
  }
  return BoolValue(false);
}

Value Distinct(Call& call) {
  std::set<Value, decltype(&Precedes)> seen(Precedes);
  Value list = EmptyList(Value::kUniform);
  for (Value& item : call.arguments[0].items) {
    if (seen.insert(item).second) list.items.push_back(std::move(item));
  }
  return list;
}

Value Element(Call& call) {
  std::vector<Value>& items = call.arguments[0].items;
  if (items.empty()) return call.Fail("the list is empty");
  const auto size = static_cast<int64_t>(items.size());
  return std::move(items[(call.Integer(1) % size + size) % size]);
}

void FlattenInto(Value& flat, Value& value) {
  if (value.kind != Value::kList) return flat.items.push_back(std::move(value));
  for (Value& item : value.items) FlattenInto(flat, item);
}

Value Flatten(Call& call) {
  Value flat = EmptyList();
  FlattenInto(flat, call.arguments[0]);
  return flat;
}

// Unlike in Terraform, index(a, b) is a[b].
Value Index(Call& call) {
  const Value* item = ItemOf(call.source, call.arguments[0], call.arguments[1]);
  return item == nullptr ? Value() : *item;
}

Value Keys(Call& call) {
  Value keys = EmptyList(call.arguments[0].typing);
  for (const Value& item : call.arguments[0].items) {
    keys.items.push_back(TextValue(item.name));
  }
  return keys;
}

Value Values(Call& call) {
  call.arguments[0].kind = Value::kList;
  return std::move(call.arguments[0]);
}

Value Length(Call& call) {
  const Value& value = call.arguments[0];
  if (value.kind == Value::kList || value.kind == Value::kObject) {
    return CountValue(value.items.size());
  }
  return call.Fail("takes a list or map, not ", Shown(value),
                   "; use strlen for a string");
}

Value Lookup(Call& call) {
  Value& map = call.arguments[0];
  for (Value& item : map.items) {
    if (item.name == call.Text(1)) return std::move(item);
  }
  Value& fallback = call.arguments[2];
  if (map.typing == Value::kUniform && !map.items.empty()) {
    Coerce(map.items[0].kind, fallback);
  }
  return std::move(fallback);
}

Value Merge(Call& call) {
  Value all{.kind = Value::kObject};
  bool uniform = !call.arguments.empty();
  for (Value& argument : call.arguments) {
    if (argument.kind == Value::kNull) continue;
    Value map = As(call.source, Value::kObject, std::move(argument));
    uniform &= map.typing == Value::kUniform;
    for (Value& item : map.items) {
      all.items.push_back(std::move(item));
      uniform &= all.items.back().kind == all.items[0].kind;
    }
  }
  if (uniform) all.typing = Value::kUniform;
  Normalize(all);
  return all;
}

Value Setunion(Call& call) {
  if (!UnifyLists(call)) return call.Fail("the items have different types");
  Value set = Concat(call);
  set.typing = Value::kSet;
  Normalize(set);
  return set;
}

Value Setintersection(Call& call) {
  if (!UnifyLists(call)) return call.Fail("the items have different types");
  for (Value& set : call.arguments) {
    set.typing = Value::kSet;
    Normalize(set);
  }
  Value common = EmptyList(Value::kSet);
  for (const Value& item : call.arguments[0].items) {
    const auto has_item = [&item](const Value& set) {
      return std::binary_search(set.items.begin(), set.items.end(), item,
                                Precedes);
    };
    if (std::all_of(call.arguments.begin(), call.arguments.end(), has_item)) {
      common.items.push_back(item);
    }
  }
  return common;
}

Value Setproduct(Call& call) {
  Value product = EmptyList(Value::kUniform);
  product.items.push_back(EmptyList());
  for (const Value& factor : call.arguments) {
    if (factor.typing == Value::kSet) product.typing = Value::kSet;
    for (const Value& start : std::exchange(product.items, {})) {
      for (const Value& item : factor.items) {
        Value row = call.source.Copy(start, call.line);
        row.items.push_back(call.source.Copy(item, call.line));
        if (!call.source.ok()) return {};
        product.items.push_back(std::move(row));
      }
    }
  }
  Normalize(product);
  return product;
}

Value Slice(Call& call) {
  std::vector<Value>& items = call.arguments[0].items;
  const int64_t from = call.Integer(1);
  const int64_t to = call.Integer(2);
  if (from < 0 || from > to || std::cmp_greater(to, items.size())) {
    return call.Fail(from, " to ", to, " is not a range in a list of length ",
                     items.size());
  }
  items.resize(to);
  items.erase(items.begin(), items.begin() + from);
  return std::move(call.arguments[0]);
}

Value Sort(Call& call) {
  std::multiset<std::string> texts;
  for (Value& item : call.arguments[0].items) {
    texts.insert(As(call.source, Value::kText, std::move(item)).text);
  }
  Value list = EmptyList(Value::kUniform);
  for (const std::string& text : texts) list.items.push_back(TextValue(text));
  return list;
}

Value Zipmap(Call& call) {
  const std::vector<Value>& keys = call.arguments[0].items;
  Value map = std::move(call.arguments[1]);
  if (map.typing == Value::kSet) return call.Fail("the values cannot be a set");
  if (keys.size() != map.items.size()) {
    return call.Fail("the lists have the different lengths ", keys.size(),
                     " and ", map.items.size());
  }
  for (size_t i = 0; i < keys.size(); ++i) {
    map.items[i].name = As(call.source, Value::kText, keys[i]).text;
  }
  map.kind = Value::kObject;
  Normalize(map);
  return map;
}

}  // namespace

absl::Span<const Function> CollectionFunctions() {
  static constexpr Function kFunctions[] = {
      {"chunklist", "ui", Chunklist},
      {"coalesce", "aa*", Coalesce},
      {"coalescelist", "aa*", Coalescelist},
      {"compact", "l", Compact},
      {"concat", "l*", Concat},
      {"contains", "la", Contains},
      {"distinct", "u", Distinct},
      {"element", "li", Element},
      {"flatten", "l", Flatten},
      {"index", "as", Index},
      {"keys", "m", Keys},
      {"length", "a", Length},
      {"lookup", "msa", Lookup},
      {"merge", "a*", Merge},
      {"setintersection", "ll*", Setintersection},
      {"setproduct", "uuu*", Setproduct},
      {"setunion", "ll*", Setunion},
      {"slice", "lii", Slice},
      {"sort", "l", Sort},
      {"values", "m", Values},
      {"zipmap", "ll", Zipmap},
  };
  return kFunctions;
}

}  // namespace jaco::hcl
