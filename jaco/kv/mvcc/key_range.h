// Helpers for the key ranges of etcd requests.

#ifndef JACO_KV_MVCC_KEY_RANGE_H_
#define JACO_KV_MVCC_KEY_RANGE_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Returns the smallest key that is greater than `key`.
std::string KeyAfter(absl::string_view key);

// Returns the range that a request's `key` and `range_end` describe. An empty
// `range_end` selects only `key`. A single zero byte selects all keys from
// `key` onward.
KeyRange RangeOf(absl::string_view key, absl::string_view range_end);

// Returns true if `range` cannot contain any key.
bool IsEmpty(const KeyRange& range);

bool Contains(const KeyRange& range, absl::string_view key);

// A union of ranges.
class KeyRangeSet {
 public:
  // Adds `range`, and returns the parts of it that were not in the set, in key
  // order.
  std::vector<KeyRange> Add(const KeyRange& range);
  bool Contains(absl::string_view key) const;
  bool empty() const { return ends_.empty(); }

 private:
  // Ranges that neither overlap nor touch, by their first key.
  std::map<std::string, std::optional<std::string>, std::less<>> ends_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_KEY_RANGE_H_
