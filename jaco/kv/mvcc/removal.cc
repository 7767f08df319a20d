#include "jaco/kv/mvcc/removal.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/mvcc/range.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

absl::StatusOr<bool> FindInRange(Store& rows, const KeyRange& range,
                                 int64_t rows_max, std::vector<Change>* found) {
  KeyRange rest = range;
  if (!found->empty()) rest.begin = KeyAfter(found->back().key);
  if (IsEmpty(rest)) return true;
  int64_t count = 0;
  int64_t bytes = 0;
  bool all = true;
  const absl::Status scanned = rows.Scan(
      rest, rows.revision(), [&](absl::string_view key, const Row& row) {
        all = count < rows_max && bytes < kSliceBytesMax;
        if (!all) return false;
        ++count;
        bytes += BytesOf(key, row);
        found->push_back({.key = std::string(key), .before = row});
        return true;
      });
  if (!scanned.ok()) return scanned;
  return all;
}

absl::StatusOr<bool> FindKeys(Store& rows,
                              const absl::btree_set<std::string>& keys,
                              int64_t rows_max, std::vector<Change>* found) {
  auto key =
      found->empty() ? keys.begin() : keys.upper_bound(found->back().key);
  std::vector<absl::string_view> slice;
  for (; key != keys.end() && static_cast<int64_t>(slice.size()) < rows_max;
       ++key) {
    slice.emplace_back(*key);
  }
  if (absl::Status s = rows.Expect(slice); !s.ok()) return s;
  int64_t bytes = 0;
  for (const absl::string_view name : slice) {
    if (bytes >= kSliceBytesMax) break;
    absl::StatusOr<std::optional<Row>> row = rows.Get(name);
    if (!row.ok()) return row.status();
    if (!row->has_value()) {
      return absl::DataLossError(
          absl::StrCat("a lease has a key that does not exist: ", name));
    }
    bytes += BytesOf(name, **row);
    found->push_back({.key = std::string(name), .before = *std::move(row)});
  }
  return found->size() == keys.size();
}

}  // namespace jaco::kv
