// Scans and replays that merge RocksDB with the in-memory layers above it.

#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_SCAN_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_SCAN_H_

#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_layer.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// The whole store: the database and its layers. Because another thread may be
// flushing the oldest layer, the database may already contain some of that
// layer's rows. The layer takes precedence.
struct LayeredView {
  // Returns the row of `key` just before `end` or `stored_end`, whichever is
  // later. Returns nullptr if no layer has changed the key.
  const std::optional<Row>* FindInLayers(absl::string_view key,
                                         Place end) const;
  // Returns true if the database may have changes after revision `at`.
  bool HasStoredAfter(Revision at) const { return After(at) < stored_end; }

  KvDatabase& db;
  Place stored_end;  // The database has all changes before this place.
  std::vector<MemoryLayer*> layers;  // Oldest first.
};

inline const Row* RowOrNull(const std::optional<Row>& row) {
  return row.has_value() ? &*row : nullptr;
}

// These implement Store::Scan, until RangeIndex is ready, and Store::Replay.
// Any row may have a reference.
absl::Status ScanRows(const LayeredView& view, const KeyRange& range,
                      Revision at, Store::Visit visit);
absl::Status ReplayChanges(const LayeredView& view, Place from,
                           Store::VisitChange visit);

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_SCAN_H_
