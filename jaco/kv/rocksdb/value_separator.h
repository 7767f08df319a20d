// The part of a flush that writes large values apart from their rows.

#ifndef JACO_KV_ROCKSDB_VALUE_SEPARATOR_H_
#define JACO_KV_ROCKSDB_VALUE_SEPARATOR_H_

#include <cstddef>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_layer.h"
#include "jaco/kv/rocksdb/rocksdb_store_writer.h"
#include "jaco/kv/rocksdb/value_usage.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

class ValueSeparator {
 public:
  // The arguments must outlive this object.
  ValueSeparator(const MemoryLayer& layer, KvDatabase& db)
      : layer_(layer), db_(db) {}

  // Writes the large values of the layer, except those that were replaced
  // before revision `oldest`, and updates `usage`. Requires db.has_values().
  // Call this before any row of the layer is written.
  absl::Status WriteValues(Revision oldest, ValueUsage& usage,
                           SortedRowWriter& writer);

  // Returns what the database stores for `row`, which must point into the
  // layer.
  const std::optional<Row>& Stored(const std::optional<Row>* row) const {
    if (!IsLarge(*row)) return *row;
    const auto found = with_references_.find(row);
    return found == with_references_.end() ? *row : found->second;
  }

 private:
  bool IsLarge(const std::optional<Row>& row) const {
    return ValueBytes(row) >= db_.sizes().separate_value_bytes &&
           !HasReference(row);
  }
  absl::Status FindStoredReference(const MemoryLayer::Past& past);

  const MemoryLayer& layer_;
  KvDatabase& db_;
  absl::flat_hash_map<const std::optional<Row>*, std::optional<Row>>
      with_references_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_VALUE_SEPARATOR_H_
