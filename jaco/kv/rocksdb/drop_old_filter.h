#ifndef JACO_KV_ROCKSDB_DROP_OLD_FILTER_H_
#define JACO_KV_ROCKSDB_DROP_OLD_FILTER_H_

#include <rocksdb/compaction_filter.h>
#include <rocksdb/slice.h>

#include <atomic>
#include <cstddef>
#include <optional>
#include <string>

#include "jaco/base/check.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_slice.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// A compaction filter that drops compacted history and index rows, whose keys
// end with a `Place`. During defragmentation it also drops the values that the
// oldest retained revision overwrote or deleted. Those values would otherwise
// stay on disk until a later revision is compacted.
class KvDatabase::DropOld final : public rocksdb::CompactionFilter {
 public:
  const char* Name() const override { return "JacoDropOld"; }

  bool Filter(int, const rocksdb::Slice& key, const rocksdb::Slice& value,
              std::string* new_value, bool* changed) const override {
    constexpr size_t kPlaceBytes = 12;
    if (key.size() < kPlaceBytes) return false;
    const std::optional<Place> place =
        DecodePlace(ViewOf(key).substr(key.size() - kPlaceBytes));
    JACO_CHECK(place.has_value());
    const Revision oldest = oldest_.load(std::memory_order_relaxed);
    if (place->revision == oldest && forgets_values_ && !value.empty()) {
      const std::optional<Undo> undo = DecodeStoredUndo(ViewOf(value));
      *changed = undo.has_value();
      if (*changed) AppendUndo(undo->key, std::nullopt, new_value);
    }
    return place->revision < oldest;
  }

  void SetOldest(Revision revision) { oldest_ = revision; }
  void ForgetValues(bool forget) { forgets_values_ = forget; }

 private:
  std::atomic<bool> forgets_values_ = false;
  std::atomic<Revision> oldest_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_DROP_OLD_FILTER_H_
