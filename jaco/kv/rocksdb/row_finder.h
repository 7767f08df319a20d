#ifndef JACO_KV_ROCKSDB_ROW_FINDER_H_
#define JACO_KV_ROCKSDB_ROW_FINDER_H_

#include <cstddef>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/rocksdb/rocksdb_store_index.h"
#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"
#include "jaco/kv/rocksdb/rocksdb_store_scan.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Reads the rows of keys that are known to exist at one revision. The cost does
// not depend on how many other keys, live or deleted, lie between them.
class RowFinder {
 public:
  // `view` and `range` must outlive this object.
  RowFinder(const LayeredView& view, const KeyRange& range, Revision at)
      : view_(view), range_(range), at_(at) {}

  // Returns the row of `key`, which is valid until the next call. Keys must be
  // in the range and in ascending order. A missing row is corruption.
  absl::StatusOr<const Row*> Find(absl::string_view key);

 private:
  // Returns the row at `at_` or at `view_.stored_end`, whichever is later, or
  // nullptr if there is none.
  absl::StatusOr<const Row*> FindRecent(absl::string_view key);
  // Returns the row that the first change in the database after `at_` replaced,
  // or nullptr if there is none.
  absl::StatusOr<const Row*> FindReplaced(absl::string_view key);

  const LayeredView& view_;
  const KeyRange& range_;
  const Revision at_;
  // Both cursors are created when they are first needed.
  std::unique_ptr<FamilyIterator> latest_;
  std::optional<ChangedKeys> changed_;
  size_t bytes_read_ = 0;  // Through `latest_`.
  Row recent_;
  std::optional<Row> replaced_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROW_FINDER_H_
