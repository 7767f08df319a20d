#include "jaco/compose/loader/normalize.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/compose/loader/interpolation.h"
#include "jaco/compose/loader/merge.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

bool IsExtension(const Value& member) {
  return absl::StartsWith(member.name, "x-");
}

// `type` is null inside a value that does not have the long syntax.
void Substitute(const Scope& scope, const Type* type, Value& value) {
  if (value.label == kResetTag) Become(value, Value::kNull);
  if (absl::StrContains(value.text, '$'))
    value.text =
        Interpolate(scope.document, value.line, value.text, {&scope.variables});
  if (type != nullptr && type->kind == Type::kRecord)
    std::erase_if(value.items, IsExtension);
  for (Value& item : value.items)
    Substitute(scope, type == nullptr ? nullptr : type->Of(item.name), item);
}

bool HasKindOf(const Type& type, const Value& value) {
  if (type.kind < Type::kList) return value.IsScalar();
  return value.kind ==
         (type.kind == Type::kList ? Value::kList : Value::kObject);
}

const char* KindName(const Type& type) {
  if (type.kind < Type::kList) return "text";
  return type.kind == Type::kList ? "a list" : "keys and values";
}

bool ConformScalar(const Document& document, const Type& type, Value& value) {
  if (type.kind == Type::kFlag) {
    value.text = document.Flag(&value, false) ? "true" : "false";
    value.kind = Value::kBool;
  } else if (type.kind == Type::kInteger) {
    int64_t number = 0;
    if (!absl::SimpleAtoi(value.text, &number)) {
      document.Misfit(value, "a whole number", value.text);
      return false;
    }
    value.text = absl::StrCat(number);
    value.kind = Value::kNumber;
  } else if (type.choices.empty() || IsOneOf(value.text, type.choices)) {
    value.kind = Value::kText;
  } else {
    document.Misfit(value, absl::StrReplaceAll(type.choices, {{" ", " or "}}),
                    value.text);
    return false;
  }
  return true;
}

void RefuseUnknown(const Document& document, const Type& type,
                   const std::string& owner, const Value& member) {
  if (document.reading().full()) return;  // Suggestions are slow.
  std::vector<std::string> known;
  for (const Field& field : type.fields) {
    for (const absl::string_view key : absl::StrSplit(field.keys, ' '))
      known.emplace_back(key);
  }
  document.Refuse(member.line, "unknown key ", Quoted(member.name), " in ",
                  owner, hcl::DidYouMean(member.name, known));
}

bool HasRequiredKeys(const Document& document, const Type& type,
                     const std::string& owner, const Value& value) {
  for (const absl::string_view key :
       absl::StrSplit(type.required, ' ', absl::SkipEmpty())) {
    const Value* member = Find(value, key);
    if (member != nullptr && member->kind != Value::kNull) continue;
    document.Refuse(value.line, owner, " needs the key ", key);
    return false;
  }
  return true;
}

std::string OwnerOf(const Type& parent, const std::string& owner,
                    const Value& item) {
  if (parent.item == &ServiceType()) return "service " + Quoted(item.name);
  if (parent.kind == Type::kList) return "an entry of " + owner;
  if (&parent == &ProjectType()) return item.name;
  return absl::StrCat(parent.kind == Type::kMap ? Quoted(item.name) : item.name,
                      " of ", owner);
}

bool Conform(const Scope& scope, const Type& type, const std::string& owner,
             Value& value);

// Returns false if `item` must be removed from its parent.
bool ConformItem(const Scope& scope, const Type& parent,
                 const std::string& owner, Value& item) {
  const Type* type = parent.Of(item.name);
  if (type == nullptr) {
    RefuseUnknown(scope.document, parent, owner, item);
    return false;
  }
  if (item.label == kResetTag) return parent.kind != Type::kList;
  if (item.kind == Value::kNull && parent.kind == Type::kMap) {
    if (type->kind == Type::kRecord) item.kind = Value::kObject;
    return true;
  }
  if (parent.kind == Type::kRecord && hcl::IsZero(item)) {
    const bool replaces = type->merging == Type::kReplace;
    const bool empty =
        !replaces && (!HasKindOf(*type, item) || type->kind == Type::kRecord);
    if (item.kind == Value::kNull || empty) {
      // An empty value means that the key is not set.
      const bool resets = replaces || item.label == kOverrideTag;
      Become(item, Value::kNull);
      item.label = kResetTag;
      return resets;
    }
  }
  return Conform(scope, *type, OwnerOf(parent, owner, item), item);
}

// Returns false if `value` is invalid as a whole.
bool Conform(const Scope& scope, const Type& type, const std::string& owner,
             Value& value) {
  const Document& document = scope.document;
  if (document.reading().aborted()) return false;
  if (value.IsScalar() && !type.short_key.empty())
    SetDefault(value, type.short_key, Become(value, Value::kObject).text);
  if (type.expand != nullptr && value.kind != Value::kNull) {
    type.expand(scope, value);
    if (value.kind == Value::kNull) return false;  // Already reported.
  }
  if (!HasKindOf(type, value)) {
    document.Misfit(value, KindName(type), value.text);
    return false;
  }
  if (value.IsScalar()) return ConformScalar(document, type, value);
  for (Value& item : std::exchange(value.items, {})) {
    if (ConformItem(scope, type, owner, item))
      value.items.push_back(std::move(item));
  }
  RemoveDuplicates(type, value);
  return HasRequiredKeys(document, type, owner, value);
}

}  // namespace

void Normalize(const Scope& scope, const Type& type, const std::string& owner,
               Value& value) {
  Substitute(scope, &type, value);
  if (value.kind == Value::kNull || !Conform(scope, type, owner, value))
    Become(value, Value::kObject);
}

}  // namespace jaco::compose
