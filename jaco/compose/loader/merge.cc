#include "jaco/compose/loader/merge.h"

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

std::string IdentityOf(const Type& type, const Value& item) {
  std::string keys;
  for (const auto& [name, member] : ByName(item.items)) {
    const bool usual = name == "host_ip" && member->text == "0.0.0.0";
    if (!usual && IsOneOf(name, type.identity))
      absl::StrAppend(&keys, name, ToJson(*member));
  }
  if (!keys.empty()) return keys;
  // The default target of a config is /SOURCE.
  const std::string source = TextAt(item, "source");
  return source.empty() ? ToJson(item)
                        : "target" + ToJson(MakeText(0, "/" + source));
}

bool Replaces(const Type& type, const Value& later, const Value& base) {
  if (later.label.has_value() || type.merging == Type::kReplace ||
      later.IsScalar() || later.kind != base.kind) {
    return true;
  }
  if (type.merging != Type::kByDriver) return false;
  const std::string was = TextAt(base, "driver"), is = TextAt(later, "driver");
  return !was.empty() && !is.empty() && was != is;
}

void MergeMembers(Reading& reading, const Type& type, Value& later,
                  Value& base) {
  std::map<std::string, size_t> places;
  for (size_t i = 0; i < base.items.size(); ++i) {
    reading.Spend(base.items[i].name.size());
    places[base.items[i].name] = i;
  }
  for (Value& item : later.items) {
    const auto found = places.find(item.name);
    const Type* member = type.Of(item.name);
    if (found == places.end()) {
      base.items.push_back(std::move(item));
    } else if (member != nullptr) {
      Merge(reading, *member, std::move(item), base.items[found->second]);
    }
  }
}

}  // namespace

void Merge(Reading& reading, const Type& type, Value later, Value& base) {
  if (reading.aborted()) return;
  if (Replaces(type, later, base)) {
    base = std::move(later);
    return;
  }
  if (base.items.empty()) base.line = later.line;
  if (type.kind != Type::kList) return MergeMembers(reading, type, later, base);
  reading.Spend(BytesOf(base));
  for (Value& item : later.items) base.items.push_back(std::move(item));
  RemoveDuplicates(type, base);
}

void ApplyTags(Value& value) {
  value.label.reset();
  std::erase_if(value.items,
                [](const Value& item) { return item.label == kResetTag; });
  for (Value& item : value.items) ApplyTags(item);
}

void RemoveDuplicates(const Type& type, Value& value) {
  if (type.item == nullptr || type.merging != Type::kCombine) return;
  std::map<std::string, size_t> places;
  for (Value& item : std::exchange(value.items, {})) {
    const auto [place, added] = places.emplace(
        type.kind == Type::kMap ? item.name : IdentityOf(*type.item, item),
        value.items.size());
    if (added) value.items.emplace_back();
    value.items[place->second] = std::move(item);
  }
}

}  // namespace jaco::compose
