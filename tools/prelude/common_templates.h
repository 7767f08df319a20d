// Uses the templates that most sources use, so that clang instantiates and
// compiles them once, with the precompiled header. Nothing calls these
// functions, and the linker drops them.

#ifndef TOOLS_PRELUDE_COMMON_TEMPLATES_H_
#define TOOLS_PRELUDE_COMMON_TEMPLATES_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "boost/json.hpp"
#include "google/protobuf/repeated_field.h"

namespace jaco::prelude {

template <typename T>
T UseValue() {
  T first;
  T second = first;
  first = second;
  first = std::move(second);
  return first;
}

template <typename Container>
bool UseContainer(const typename Container::value_type& item) {
  auto items = UseValue<Container>();
  Container other = {item};
  for (const auto& one : std::as_const(items)) other.insert(other.end(), one);
  for (auto& one : items) other.insert(other.end(), std::move(one));
  items.erase(items.begin());
  items.clear();
  return items.empty() || items == other;
}

template <typename Set, typename T>
bool UseLookups(const T& key) {
  Set set;
  set.erase(key);
  return UseContainer<Set>({}) && set.contains(key) &&
         set.find(key) == set.lower_bound(key) &&
         std::as_const(set).find(key) != set.cend();
}

template <typename T>
bool UseWrappers(T value) {
  auto optional = UseValue<std::optional<T>>();
  optional = value;
  optional = T();
  optional = std::optional<T>(T());
  optional.reset();
  auto result = UseValue<absl::StatusOr<T>>();
  result = absl::StatusOr<T>(result.status());
  result = absl::StatusOr<T>(absl::OkStatus());
  result = absl::StatusOr<T>(T());
  optional = std::optional<T>(std::nullopt);
  result = absl::StatusOr<T>(std::as_const(value));
  return result.ok() && *result == optional.value_or(*optional) &&
         std::as_const(optional) && optional.has_value() &&
         *std::as_const(result) == *std::as_const(optional) &&
         *std::move(result) == std::exchange(value, T());
}

template <typename T>
bool UseElement(T value) {
  std::vector<T> list(1);
  list.reserve(2);
  list.push_back(value);
  list.push_back(T());
  list.insert(list.end(), list.begin(), list.end());
  list.resize(3);
  list.erase(list.begin(), list.end());
  list[0] = std::as_const(list)[1];
  std::sort(list.begin(), list.end());
  std::set<T> set;
  set.insert(value);
  set.insert(T());
  return UseWrappers(value) && UseContainer<std::vector<T>>(value) &&
         UseLookups<std::set<T>>(value) &&
         std::ranges::find(list, value) ==
             std::find(list.cbegin(), list.cend(), value);
}

template <typename Key, typename T>
bool UseMap(const Key& key, const T& value) {
  std::map<Key, T> map;
  map[key] = map[Key()];
  map.emplace(key, value);
  return UseLookups<std::map<Key, T>>(key);
}

template <typename... Arguments>
void UseCallbacks(Arguments... arguments) {
  absl::AnyInvocable<void(Arguments...)> callback;
  callback = [](Arguments...) {};
  auto moved = std::move(callback);
  absl::AnyInvocable<void(Arguments...)&&> once = std::move(moved);
  std::move(once)(arguments...);
}

inline std::string UseSplits(const std::string& text) {
  const std::vector<std::string> words = absl::StrSplit(text, ' ');
  const std::vector<absl::string_view> views = absl::StrSplit(text, ' ');
  const std::vector<absl::string_view> filled =
      absl::StrSplit(text, ' ', absl::SkipEmpty());
  const std::pair<absl::string_view, absl::string_view> halves =
      absl::StrSplit(text, absl::MaxSplits(' ', 1));
  return "" + absl::StrJoin(words, halves.first) + absl::StrJoin(views, "") +
         text + "" + (text + "") + ("" + text) + text.substr(filled.size());
}

inline bool UseStrings(std::string text) {
  std::vector<std::string> words = {text};
  std::ranges::sort(words);
  words.emplace_back(absl::string_view(text));
  google::protobuf::RepeatedPtrField<std::string> field(words.begin(),
                                                        words.end());
  words.assign(field.cbegin(), field.cend());
  UseValue<std::deque<std::string>>().push_back(text);
  uint64_t large = 0;
  int64_t signed_large = 0;
  uint32_t small = 0;
  int signed_small = 0;
  text = absl::StrReplaceAll(absl::StrFormat("%s%d", text, 0), {{"", ""}});
  return text == "" || text.starts_with("") || text.ends_with("") ||
         absl::SimpleAtoi(text, &large) || absl::SimpleAtoi(text, &small) ||
         absl::SimpleAtoi(text, &signed_large) ||
         absl::SimpleAtoi(text, &signed_small);
}

inline void UseJson(const std::string& text, uint64_t number) {
  const boost::json::object object = {
      {"", text}, {"", number}, {"", true}, {"", 0}, {"", int64_t{0}}};
  UseWrappers(object);
  UseWrappers(boost::json::value(object));
  UseValue<std::shared_ptr<const boost::json::value>>();
}

inline void UseAll(const std::string& text, uint64_t number) {
  UseElement(text);
  UseElement(absl::string_view());
  UseElement(number);
  UseElement(int64_t{0});
  UseElement(uint32_t{0});
  UseWrappers(0);
  UseWrappers(false);
  UseWrappers(std::vector<std::string>());
  UseContainer<std::vector<std::pair<std::string, std::string>>>({});
  UseMap(text, text);
  UseMap(text, number);
  UseMap(text, std::set<std::string>());
  UseStrings(text);
  UseJson(text, number);
  UseCallbacks();
  UseCallbacks(absl::Status());
  UseCallbacks(absl::StatusOr<std::string>());
  UseValue<std::function<void()>>()();
  UseValue<std::weak_ptr<bool>>() = std::make_shared<bool>(true);
}

}  // namespace jaco::prelude

#endif  // TOOLS_PRELUDE_COMMON_TEMPLATES_H_
