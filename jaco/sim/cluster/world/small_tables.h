// The options of the key store in worlds with SwarmOptions::small_tables.

#ifndef JACO_SIM_CLUSTER_WORLD_SMALL_TABLES_H_
#define JACO_SIM_CLUSTER_WORLD_SMALL_TABLES_H_

#include <cstdint>

#include "jaco/base/prng.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"

namespace jaco::sim {

// The smallest size at which a compaction begins a new table file.
inline constexpr uint64_t kSmallTableBytes = 4096;

inline kv::RocksDbStoreOptions DrawSmallTables(Prng& prng) {
  kv::RocksDbStoreOptions options;
  options.flush_bytes = size_t{16'384} << prng.Below(4);
  options.waiting_bytes_max = 3 * options.flush_bytes;
  // The cache holds everything or nothing. What a full cache evicts depends on
  // the memory allocator, so it would differ between builds.
  if (prng.Chance(1, 3)) options.db.cache_bytes = 0;
  kv::KvDatabaseSizes& sizes = options.db.sizes;
  sizes.block_bytes = size_t{512} << prng.Below(4);
  sizes.file_bytes = sizes.index_file_bytes = kSmallTableBytes << prng.Below(2);
  sizes.level_bytes = 4 * sizes.file_bytes;
  sizes.prune_revisions = 16;
  if (prng.Chance(1, 3)) sizes.ingest_bytes = options.flush_bytes;
  sizes.export_chunk_bytes = size_t{16'384} << prng.Below(3);
  if (prng.Chance(1, 2)) sizes.send_files_bytes = 0;
  if (prng.Chance(1, 3)) sizes.preload_bytes = 0;
  if (prng.Chance(2, 3)) sizes.rewrite_bytes = 2 * sizes.file_bytes;
  options.memory.part_bytes = int64_t{1024} << prng.Below(7);
  if (prng.Chance(1, 2)) {
    options.memory.ordinary_response_bytes = 4096;
    options.memory.small_response_bytes = 0;
  }
  if (prng.Chance(2, 3))
    sizes.separate_value_bytes = size_t{1} << prng.Below(9);
  return options;
}

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_SMALL_TABLES_H_
