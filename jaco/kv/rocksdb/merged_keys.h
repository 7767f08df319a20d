// Merges three sources of keys: the database's latest rows, its index of
// changes, and the in-memory layers.

#ifndef JACO_KV_ROCKSDB_MERGED_KEYS_H_
#define JACO_KV_ROCKSDB_MERGED_KEYS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/kv/rocksdb/rocksdb_store_index.h"
#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"
#include "jaco/kv/rocksdb/rocksdb_store_layer.h"
#include "jaco/kv/rocksdb/rocksdb_store_scan.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Iterates over the keys that may exist at a given revision or a later one.
class MergedKeys {
 public:
  // `latest` must iterate over Family::kLatest, and be positioned at its first
  // row in `range`. All arguments must outlive this object.
  MergedKeys(const LayeredView& view, const KeyRange& range, Revision since,
             FamilyIterator& latest);

  // Moves to the first or next key. Returns false at the end of the range.
  absl::StatusOr<bool> Next();

  const std::string& key() const { return key_; }
  // Returns a cursor at the first change of key() in the database after
  // revision `since`, or nullptr if there is none. The caller may advance the
  // cursor over the changes of key().
  ChangedKeys* stored_changes() { return is_changed_ ? &*changed_ : nullptr; }
  // Returns the row of key() just before `end` or `view.stored_end`, whichever
  // is later. The result is nullptr if the key did not exist, and is valid
  // until the next call.
  absl::StatusOr<const Row*> RecentRow(Place end);

 private:
  struct LayerCursor {
    MemoryLayer::Entries::const_iterator next;
    MemoryLayer::Entries::const_iterator end;
  };

  void PassKey();
  // Sets `key_` to the smallest key of all cursors. Returns false if no key of
  // the range remains.
  bool FindKey();

  const LayeredView& view_;
  const KeyRange& range_;
  FamilyIterator& latest_;
  std::optional<ChangedKeys> changed_;
  std::vector<LayerCursor> layers_;
  std::string key_;
  bool has_key_ = false;
  bool is_changed_ = false;  // True if `changed_` has found `key_`.
  Row row_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_MERGED_KEYS_H_
