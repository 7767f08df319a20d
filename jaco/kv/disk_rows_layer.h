// Changes that RocksDB does not have yet: changed rows, each once however often
// it changed, and their history.

#ifndef JACO_KV_DISK_ROWS_LAYER_H_
#define JACO_KV_DISK_ROWS_LAYER_H_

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
#include "jaco/kv/disk_rows_format.h"
#include "jaco/kv/key_index.h"
#include "jaco/kv/rows.h"

namespace jaco::kv {

// Const calls may run on several threads, and on others than Sorted.
class RowsLayer {
 public:
  // A key that changed.
  struct Entry {
    std::string key;
    std::optional<Row> now;
    // Its changes, ascending: positions in history().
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

  RowsLayer() = default;
  RowsLayer(const RowsLayer&) = delete;
  RowsLayer& operator=(const RowsLayer&) = delete;

  // `place` is after that of every earlier change.
  void Add(Place place, Change change);
  void AddNote(NoteEdit edit);

  // nullptr: the key has not changed in this layer.
  const Entry* Find(const HashedKey& key) const { return by_hash_.Find(key); }
  void Prefetch(absl::Span<const HashedKey> keys) const {
    by_hash_.Prefetch(keys);
  }
  // The row that the changes before `end` left of `entry`. nullptr: none came
  // later, so that newer layers and `entry.now` know it.
  const std::optional<Row>* RowAt(const Entry& entry, Place end) const;

  // Ascending by key. Until somebody asks for them, keys wait unsorted: most
  // writes come and go without a scan.
  const Entries& Sorted();
  std::vector<const Entry*> InOrder() const;
  const std::deque<Past>& history() const { return history_; }
  // The first change that is not before `place`: a position in history().
  size_t FindPlace(Place place) const;
  const std::map<std::string, std::optional<std::string>>& notes() const {
    return notes_;
  }

  // Some of the memory that is held, at least half.
  size_t bytes() const { return bytes_; }

 private:
  Entry& FindOrAdd(std::string key);

  std::deque<Entry> storage_;
  // Two ways to an entry: most writes change a key that is here already, and
  // hashing is several times faster than the way through a tree.
  KeyIndex<Entry> by_hash_;
  Entries sorted_;
  std::vector<const Entry*> unsorted_;  // they are to come into `sorted_`
  std::deque<Past> history_;
  std::map<std::string, std::optional<std::string>> notes_;
  size_t bytes_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_DISK_ROWS_LAYER_H_
