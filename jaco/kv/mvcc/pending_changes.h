// Describes the changes of one revision without holding the rows that they
// replace, and collects them a slice at a time. A revision may be far larger
// than the memory. See docs/internals/decisions/0076-large-revisions.md.

#ifndef JACO_KV_MVCC_PENDING_CHANGES_H_
#define JACO_KV_MVCC_PENDING_CHANGES_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/kv/mvcc/lease_table.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

class PendingChanges {
 public:
  // These add the next changes. No key may be changed twice.
  // With `keeps_value`, the row gets the value that it replaces.
  void AddPut(std::string key, Row row, bool keeps_value);
  void AddDeletion(KeyRange range);
  void AddDeletionOfKeys(LeaseId lease);

  // Collects up to `rows_max` more changes, and stops once bytes() has reached
  // `bytes_max`. Returns true when all have been collected; otherwise at least
  // one remains. Leaves out the changes that a partial revision of `rows`
  // already has. Only taken changes may be written between calls.
  absl::StatusOr<bool> Collect(Store& rows, const LeaseTable& leases,
                               int64_t rows_max, int64_t bytes_max);

  // Returns the size of the changes that are collected but not yet taken.
  int64_t bytes() const { return bytes_; }
  std::vector<Change> Take() {
    bytes_ = 0;
    return std::exchange(collected_, {});
  }

 private:
  struct Put {
    std::string key;
    Row row;
    bool keeps_value = false;
  };
  struct LeaseKeys {
    LeaseId id = 0;
    std::string next_key;
  };

  // These return true if nothing of their first argument remains.
  absl::StatusOr<bool> CollectPut(Put& put, Store& rows);
  absl::StatusOr<bool> CollectRange(KeyRange& range, Store& rows);
  absl::StatusOr<bool> CollectKeys(LeaseKeys& keys, const Lease& lease,
                                   Store& rows);
  bool IsSliceFull() const { return rows_left_ == 0 || bytes_ >= slice_end_; }
  void Add(Change change);

  std::deque<std::variant<Put, KeyRange, LeaseKeys>> remaining_;
  std::vector<Change> collected_;
  int64_t bytes_ = 0;
  // The limits of the current slice.
  int64_t rows_left_ = 0;
  int64_t slice_end_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_PENDING_CHANGES_H_
