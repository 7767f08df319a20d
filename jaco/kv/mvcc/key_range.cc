#include "jaco/kv/mvcc/key_range.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

constexpr absl::string_view kNoEnd("\0", 1);

}  // namespace

std::string KeyAfter(absl::string_view key) {
  std::string after(key);
  after.push_back('\0');
  return after;
}

KeyRange RangeOf(absl::string_view key, absl::string_view range_end) {
  KeyRange range{.begin = std::string(key)};
  if (range_end.empty()) {
    range.end = KeyAfter(key);
  } else if (range_end != kNoEnd) {
    range.end = std::string(range_end);
  }
  return range;
}

bool IsEmpty(const KeyRange& range) {
  return range.end.has_value() && *range.end <= range.begin;
}

bool Contains(const KeyRange& range, absl::string_view key) {
  return key >= range.begin && (!range.end.has_value() || key < *range.end);
}

std::vector<KeyRange> KeyRangeSet::Add(const KeyRange& range) {
  std::vector<KeyRange> added;
  if (IsEmpty(range)) return added;
  const auto reaches = [](const std::optional<std::string>& end,
                          const std::string& key) {
    return !end.has_value() || *end >= key;
  };
  auto old = ends_.upper_bound(range.begin);
  if (old != ends_.begin() && reaches(std::prev(old)->second, range.begin))
    --old;
  std::string begin = range.begin;
  // The set has everything from `begin` to here.
  std::optional<std::string> covered = range.begin;
  for (; old != ends_.end() && reaches(range.end, old->first);
       old = ends_.erase(old)) {
    if (covered.has_value() && *covered < old->first)
      added.push_back({*covered, old->first});
    begin = std::min(begin, old->first);
    covered = old->second;
  }
  if (covered.has_value() && !IsEmpty({*covered, range.end})) {
    added.push_back({*covered, range.end});
    covered = range.end;
  }
  ends_.emplace(std::move(begin), std::move(covered));
  return added;
}

bool KeyRangeSet::Contains(absl::string_view key) const {
  const auto after = ends_.upper_bound(key);
  if (after == ends_.begin()) return false;
  const std::optional<std::string>& end = std::prev(after)->second;
  return !end.has_value() || key < *end;
}

}  // namespace jaco::kv
