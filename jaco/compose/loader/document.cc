#include "jaco/compose/loader/document.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "jaco/base/unicode.h"
#include "jaco/compose/loader/values.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::compose {
namespace {

const Refused* FindRefused(absl::Span<const Refused> all,
                           absl::string_view name) {
  for (const Refused& refused : all) {
    if (IsOneOf(name, refused.keys)) return &refused;
  }
  return nullptr;
}

// Returns the start of a type error message. List items have no name to show.
std::string Takes(const Value& value) {
  return value.name.empty() ? "expected " : Quoted(value.name) + " takes ";
}

}  // namespace

bool IsName(absl::string_view name) {
  return !name.empty() && name.size() <= 63 &&
         absl::ascii_isalnum(name.front()) &&
         absl::ascii_isalnum(name.back()) &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
         });
}

void Document::Misfit(const Value& value, absl::string_view wanted,
                      absl::string_view text) const {
  const std::pair<const Value*, int> misfit(&value, value.line);
  if (std::exchange(misfit_, misfit) == misfit) return;
  Refuse(value.line, Takes(value), wanted, ", not ",
         value.IsScalar() ? Quoted(text) : hcl::Shown(value));
}

std::string Document::Text(const Value* value) const {
  if (value == nullptr) return "";
  if (value->IsScalar() && IsUtf8(value->text)) return value->text;
  Misfit(*value, value->IsScalar() ? "text in UTF-8" : "text", value->text);
  return "";
}

std::string Document::Choice(
    const Value* value, std::initializer_list<absl::string_view> words) const {
  if (value == nullptr) return "";
  std::string word = Text(value);
  if (std::ranges::find(words, word) != words.end()) return word;
  Misfit(*value, absl::StrJoin(words, " or "), word);
  return "";
}

bool Document::Flag(const Value* value, bool otherwise) const {
  bool flag = otherwise;
  const std::string text = Text(value);
  if (absl::EqualsIgnoreCase(text, "on")) return true;
  if (absl::EqualsIgnoreCase(text, "off")) return false;
  if (value != nullptr && !absl::SimpleAtob(text, &flag))
    Misfit(*value, "true or false", text);
  return flag;
}

uint32_t Document::Count(const Value* value, uint32_t otherwise) const {
  if (value == nullptr) return otherwise;
  const std::string text = Text(value);
  int32_t count = 0;
  if (absl::SimpleAtoi(text, &count) && count >= 0) return count;
  Misfit(*value, "a whole number of 0 or more", text);
  return otherwise;
}

int64_t Document::Nanoseconds(const Value* value, int64_t otherwise) const {
  if (value == nullptr) return otherwise;
  const std::string text = Text(value);
  absl::Duration time;
  const int64_t ns =
      absl::ParseDuration(text, &time) ? absl::ToInt64Nanoseconds(time) : -1;
  if (ns >= 0 && ns <= jobs::kDurationMax.nanoseconds()) return ns;
  Misfit(*value, "a duration such as 30s or 1m30s", text);
  return otherwise;
}

absl::Span<const Value> Document::Items(const Value* value) const {
  if (value == nullptr) return {};
  if (value->kind == Value::kList) return value->items;
  Misfit(*value, "a list", value->text);
  return {};
}

Keys::Keys(const Document& document, const Value* map, std::string owner)
    : document_(document), owner_(std::move(owner)) {
  if (map == nullptr || map->kind == Value::kNull) return;
  if (map->kind == Value::kObject) {
    items_ = map->items;
  } else {
    document.Misfit(*map, "keys and values", map->text);
  }
}

const Value* Keys::operator[](absl::string_view key) {
  known_.emplace_back(key);
  for (const Value& item : items_) {
    if (item.name == key && item.kind != Value::kNull) return &item;
  }
  return nullptr;
}

void Keys::WarnOfUseless(std::initializer_list<const char*> keys) {
  for (const char* key : keys) {
    if (const Value* value = (*this)[key])
      document_.Warn(value->line, Quoted(key), " has no effect here");
  }
}

void Keys::RefuseRest(absl::Span<const Refused> refused) {
  for (const Value& item : items_) {
    if (absl::StartsWith(item.name, "x-") ||
        std::ranges::find(known_, item.name) != known_.end())
      continue;
    const Refused* found = FindRefused(refused, item.name);
    if (found == nullptr) {
      document_.Refuse(item.line, "unknown key ", Quoted(item.name), " in ",
                       owner_, hcl::DidYouMean(item.name, known_));
    } else if (!hcl::IsZero(item) && hcl::PlainNumber(item.text) != "0") {
      document_.Refuse(item.line, Quoted(item.name), " in ", owner_,
                       " is not supported", found->reason.empty() ? "" : ": ",
                       found->reason);
    }
  }
}

}  // namespace jaco::compose
