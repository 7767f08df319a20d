#include "jaco/kv/mvcc/key_range.h"

#include <optional>
#include <string>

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

}  // namespace jaco::kv
