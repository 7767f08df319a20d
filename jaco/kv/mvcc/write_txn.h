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
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

class WriteTxn {
 public:
  // `rows` must outlive this object and must not change while it exists.
  explicit WriteTxn(Store& rows) : rows_(rows) {}

  const Store& rows() const { return rows_; }
  // Returns the revision that the buffered changes will have.
  Revision next_revision() const { return rows_.revision() + 1; }
  // Returns the revision that operations see: next_revision() once there is a
  // change, otherwise the store's revision.
  Revision revision() const {
    return rows_.revision() + (changes_.empty() ? 0 : 1);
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

  // Buffers `change`. Each key may change at most once.
  void Add(Change change);

  std::vector<Change> TakeChanges();

 private:
  void FindPlaces();

  Store& rows_;
  std::vector<Change> changes_;
  // Maps each key to its position in `changes_`. Filled lazily, because most
  // transactions have a single change and never need it.
  absl::btree_map<std::string, size_t> places_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_WRITE_TXN_H_
