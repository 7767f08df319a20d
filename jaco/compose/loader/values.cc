#include "jaco/compose/loader/values.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace jaco::compose {
namespace {

std::string JsonText(const std::string& text) {
  return boost::json::serialize(boost::json::string_view(text));
}

}  // namespace

bool IsOneOf(absl::string_view word, absl::string_view words) {
  while (!words.empty()) {
    const absl::string_view first = words.substr(0, words.find(' '));
    if (first == word) return true;
    words.remove_prefix(std::min(first.size() + 1, words.size()));
  }
  return false;
}

Value MakeText(int line, absl::string_view text, absl::string_view name) {
  return {.kind = Value::kText,
          .line = line,
          .text = std::string(text),
          .name = std::string(name)};
}

const Value* Find(const Value& map, absl::string_view key) {
  for (const Value& item : map.items) {
    if (item.name == key) return &item;
  }
  return nullptr;
}

Value* Find(Value& map, absl::string_view key) {
  return const_cast<Value*>(Find(std::as_const(map), key));
}

std::string TextAt(const Value& map, absl::string_view key) {
  const Value* found = Find(map, key);
  return found == nullptr ? "" : found->text;
}

absl::Span<const Value> ItemsAt(const Value& map, absl::string_view key) {
  if (const Value* found = Find(map, key)) return found->items;
  return {};
}

absl::Span<Value> ItemsAt(Value& map, absl::string_view key) {
  if (Value* found = Find(map, key)) return absl::MakeSpan(found->items);
  return {};
}

std::map<std::string, const Value*> ByName(absl::Span<const Value> members) {
  std::map<std::string, const Value*> index;
  for (const Value& member : members) index[member.name] = &member;
  return index;
}

Value& SetDefault(Value& map, absl::string_view key, absl::string_view text,
                  Value::Kind kind) {
  map.kind = Value::kObject;
  Value* member = Find(map, key);
  if (member == nullptr) member = &map.items.emplace_back();
  if (member->kind == Value::kNull) {
    *member = MakeText(map.line, text, key);
    member->kind = kind;
  }
  return *member;
}

Value& MapAt(Value& map, absl::string_view key) {
  return SetDefault(map, key, "", Value::kObject);
}

Value Extract(Value& map, absl::string_view key) {
  Value* found = Find(map, key);
  if (found == nullptr) return {};
  const auto position = map.items.begin() + (found - map.items.data());
  Value member = std::move(*found);
  map.items.erase(position);
  return member;
}

Value Become(Value& value, Value::Kind kind) {
  return {.kind = std::exchange(value.kind, kind),
          .line = value.line,
          .text = std::exchange(value.text, {}),
          .items = std::exchange(value.items, {})};
}

size_t BytesOf(const Value& value) {
  size_t bytes = hcl::kValueBytes + value.name.size() + value.text.size();
  for (const Value& item : value.items) bytes += BytesOf(item);
  return bytes;
}

std::string ToJson(const Value& value) {
  if (value.kind == Value::kNull) return "null";
  if (value.kind == Value::kText)
    return JsonText(absl::StrReplaceAll(value.text, {{"$", "$$"}}));
  if (value.IsScalar()) return value.text;
  std::vector<std::string> parts;
  parts.reserve(value.items.size());
  if (value.kind == Value::kList) {
    for (const Value& item : value.items) parts.push_back(ToJson(item));
    return absl::StrCat("[", absl::StrJoin(parts, ","), "]");
  }
  for (const auto& [name, item] : ByName(value.items))
    parts.push_back(absl::StrCat(JsonText(name), ":", ToJson(*item)));
  return absl::StrCat("{", absl::StrJoin(parts, ","), "}");
}

}  // namespace jaco::compose
