// The in-memory index with which RocksDbStore serves range reads. Writes keep
// it up to date. It is not stored, so it is loaded in slices after the store
// has been opened. See decision 0035.

#ifndef JACO_KV_ROCKSDB_RANGE_INDEX_H_
#define JACO_KV_ROCKSDB_RANGE_INDEX_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_scan.h"
#include "jaco/kv/rocksdb/row_cache.h"
#include "jaco/kv/store/live_key_index.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

class MergedKeys;

class RangeIndex {
 public:
  // The index of a store that has never had a key is ready at once.
  explicit RangeIndex(const Header& header);

  // An index that is neither loading nor ready has failed to load.
  bool is_loading() const { return state_ == State::kLoading; }
  bool is_ready() const { return state_ == State::kReady; }

  // Loads up to `keys_max` more keys of the store at `header`. After the last
  // key, returns a corruption error unless the rows match `content`, if that is
  // set. Any error ends the loading permanently. Requires is_loading().
  absl::Status Load(const LayeredView& view, const Header& header,
                    const std::optional<ContentDigest>& content,
                    int64_t keys_max);

  // Makes `Load` add the latest rows to `cache`, for as long as it has room.
  void FillWhileLoading(RowCache* cache) { cache_ = cache; }

  // The store must report every change and compaction.
  void Apply(Revision revision, const Change& change);
  void Compact(Revision revision) { keys_.Compact(revision); }

  // Returns the approximate size of the latest rows in table files that hold
  // nothing else. Requires is_ready().
  uint64_t live_bytes() const { return live_bytes_; }

  // These implement Store's Count, Scan and ScanKeys. They require is_ready().
  // A row may have a reference.
  int64_t Count(const KeyRange& range, Revision at) const;
  absl::Status Scan(const LayeredView& view, const KeyRange& range, Revision at,
                    bool needs_values, Store::Visit visit);

 private:
  enum class State { kLoading, kReady, kFailed };

  absl::Status LoadSlice(const LayeredView& view, const Header& header,
                         int64_t keys_max);
  // Loads the current key of `keys`, and adds the size of the rows that it has
  // read to `bytes`.
  absl::Status LoadKey(const LayeredView& view, MergedKeys& keys,
                       int64_t* bytes);
  void SetLargeRow(const std::string& key, const Row& row);

  State state_;
  RowCache* cache_ = nullptr;
  LiveKeyIndex keys_;
  uint64_t live_bytes_ = 0;
  // The latest rows that have large values, without those values.
  absl::btree_map<std::string, Row> large_rows_;

  // While loading, the index has exactly the keys before `next_key_`, and
  // `loaded_` is the digest of their latest rows.
  std::string next_key_;
  ContentDigest loaded_;
  // The database's first latest row that has not been loaded, or nullopt if
  // there is none, as of `next_row_stored_`. Without this, each slice
  // of deleted keys would step over all the remaining tombstones.
  std::optional<std::string> next_row_;
  Place next_row_stored_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_RANGE_INDEX_H_
