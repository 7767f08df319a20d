// Buffers the changes of the next revision. Each operation sees the changes of
// the operations before it, but other readers of the store see none of them.

#ifndef JACO_KV_MVCC_WRITE_TXN_H_
#define JACO_KV_MVCC_WRITE_TXN_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/pending_changes.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

class WriteTxn {
 public:
  // `rows` must outlive this object and must not change while it exists.
  // The transaction fails once its changes are larger than `bytes_max`.
  explicit WriteTxn(Store& rows, int64_t bytes_max = INT64_MAX)
      : rows_(rows), bytes_left_(bytes_max) {}
  // Creates a transaction of any size, which adds its changes to `pending`
  // instead of holding the rows that they replace.
  WriteTxn(Store& rows, PendingChanges* pending)
      : rows_(rows), pending_(pending) {}

  const Store& rows() const { return rows_; }
  // Returns the revision that the buffered changes will have.
  Revision next_revision() const { return rows_.revision() + 1; }
  // Returns the revision that operations see: next_revision() once there is a
  // change, otherwise the store's revision.
  Revision revision() const {
    return rows_.revision() + (changes_.empty() && !has_deleted_ ? 0 : 1);
  }

  absl::StatusOr<std::optional<Row>> Get(absl::string_view key);
  // Visits the live rows of `range` in key order, including buffered changes.
  // `visit` must not modify this object.
  absl::Status Scan(const KeyRange& range, Store::Visit visit);
  // Visits the rows that were live at revision `at`, ignoring buffered changes.
  // `at` must be readable in the store.
  absl::Status ScanAt(const KeyRange& range, Revision at, Store::Visit visit) {
    return rows_.Scan(range, at, visit);
  }
  // Like Store::Count, but includes buffered changes.
  std::optional<int64_t> Count(const KeyRange& range) const;

  // Buffers a change that creates or overwrites a key. No other put or deletion
  // may include that key.
  absl::Status Put(Change change);
  // Deletes the live keys of `range` and returns their number. Passes their
  // rows to `visit`, if set, and fails with its first error.
  using VisitDeleted =
      absl::FunctionRef<absl::Status(absl::string_view key, const Row&)>;
  absl::StatusOr<int64_t> Delete(const KeyRange& range,
                                 std::optional<VisitDeleted> visit);

  // Returns true if a method has failed because of `bytes_max`.
  bool is_too_large() const { return bytes_left_ < 0; }
  // Requires a transaction without PendingChanges.
  std::vector<Change> TakeChanges();

 private:
  absl::StatusOr<int64_t> DeleteLater(const KeyRange& range,
                                      std::optional<VisitDeleted> visit);
  absl::Status Charge(const Change& change);
  void Add(Change change);
  void FindPlaces();
  // Returns the row of the change at `place`, whose key has the row `stored`.
  Row WithStoredValue(size_t place, const Row& stored) const;

  Store& rows_;
  int64_t bytes_left_ = INT64_MAX;
  // If this is set, `changes_` has only the puts, without the previous values,
  // and `deleted_` has the deletions.
  PendingChanges* const pending_ = nullptr;
  KeyRangeSet deleted_;
  // The positions of the puts whose value is left in the store, as it does not
  // change. A small request can name many large values with `ignore_value`.
  absl::btree_set<size_t> unchanged_values_;
  bool has_deleted_ = false;  // True if `deleted_` includes a live key.
  std::vector<Change> changes_;
  // Maps each key to its position in `changes_`. Filled lazily, because most
  // transactions have a single change and never need it.
  absl::btree_map<std::string, size_t> places_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_WRITE_TXN_H_
