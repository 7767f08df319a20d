// An in-memory write buffer for changes that are not in RocksDB yet. It holds
// the latest row of each changed key, and the history of all changes.

#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_LAYER_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_LAYER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/kv/rocksdb/key_index.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Const methods may run concurrently with each other and with `Sorted`, and
// those that a flush needs also with `Compact`.
class MemoryLayer {
 public:
  // A changed key and its latest row.
  struct Entry {
    std::string key;
    std::optional<Row> now;
    // The positions of the key's changes in history(), in ascending order.
    absl::InlinedVector<uint32_t, 2> changes;
  };
  struct Past {
    Place place;
    const Entry* entry;
    std::optional<Row> before;
  };
  struct ByKey {
    using is_transparent = void;
    static absl::string_view KeyOf(const Entry* entry) { return entry->key; }
    static absl::string_view KeyOf(absl::string_view key) { return key; }
    bool operator()(const auto& a, const auto& b) const {
      return KeyOf(a) < KeyOf(b);
    }
  };
  using Entries = absl::btree_set<const Entry*, ByKey>;

  MemoryLayer() = default;
  MemoryLayer(const MemoryLayer&) = delete;
  MemoryLayer& operator=(const MemoryLayer&) = delete;

  // Records `change`. `place` must be after the place of every earlier change.
  void Add(Place place, Change change);
  void AddMetadata(MetadataEdit edit);
  // Stops counting the changes up to `revision` in retained_bytes().
  void Compact(Revision revision);

  // Returns the entry for `key`, or nullptr if the key has not changed in this
  // layer.
  const Entry* Find(const HashedKey& key) const { return by_hash_.Find(key); }
  void Prefetch(absl::Span<const HashedKey> keys) const {
    by_hash_.Prefetch(keys);
  }
  // Returns the row that `entry` had just before place `end`. Returns nullptr
  // if this layer has no change of the key at or after `end`; the caller must
  // then consult newer layers and `entry.now`.
  const std::optional<Row>* RowAt(const Entry& entry, Place end) const;

  // Returns the entries in key order. Sorting is lazy, because most writes are
  // flushed before any scan needs them.
  const Entries& Sorted();
  std::vector<const Entry*> InOrder() const;
  const std::deque<Past>& history() const { return history_; }
  // Returns the position in history() of the first change at or after `place`.
  size_t FindPlace(Place place) const;
  // Returns the number of changes that deleted a key.
  size_t deletions() const { return deletions_; }
  size_t largest_value_bytes() const { return largest_value_bytes_; }
  // Returns the size of the separate values that `before` rows refer to, or 0
  // if all of those changes are `compacted`.
  uint64_t ReferencedBytes(Revision compacted) const {
    return last_reference_ > compacted ? referenced_bytes_ : 0;
  }
  // Returns the part of bytes() that is metadata or uncompacted history.
  size_t retained_bytes() const { return retained_bytes_; }
  // Returns the part of bytes() that is bulk metadata.
  size_t bulk_bytes() const { return bulk_bytes_; }
  const std::map<std::string, std::optional<std::string>>& notes() const {
    return metadata_;
  }

  // Returns an estimate of the memory in use, which is at least half of the
  // actual amount.
  size_t bytes() const { return bytes_; }

 private:
  Entry& FindOrAdd(std::string key);

  std::deque<Entry> storage_;
  // Entries are indexed by both a hash table and a tree. Most writes change a
  // key that is already here, and a hash lookup is several times faster than a
  // tree lookup.
  KeyIndex<Entry> by_hash_;
  Entries sorted_;
  std::vector<const Entry*> unsorted_;  // Not yet inserted into `sorted_`.
  std::deque<Past> history_;
  std::map<std::string, std::optional<std::string>> metadata_;
  size_t deletions_ = 0;
  size_t largest_value_bytes_ = 0;
  uint64_t referenced_bytes_ = 0;
  Revision last_reference_ = 0;
  size_t compacted_changes_ = 0;
  size_t retained_bytes_ = 0;
  size_t bulk_bytes_ = 0;
  size_t bytes_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_LAYER_H_
