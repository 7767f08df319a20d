#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_FLUSH_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_FLUSH_H_

#include "absl/status/status.h"
#include "jaco/kv/rocksdb/metadata_digest.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_layer.h"
#include "jaco/kv/rocksdb/value_usage.h"

namespace jaco::kv {

// Writes `layer` to `db` atomically and durably. `header` describes the
// resulting state, and `notes` is the digest of all metadata in that state.
// Updates `usage` if `db` has separate values. Propagates errors from
// KvDatabase.
absl::Status WriteLayer(const MemoryLayer& layer, const Header& header,
                        const MetadataDigest& notes, ValueUsage& usage,
                        KvDatabase& db);

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_FLUSH_H_
