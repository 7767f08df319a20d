// Options that make RocksDB deterministic: the same calls cause the same file
// operations, and no call waits for another.
//
// RocksDB's decisions must depend only on the calls that it receives. Two
// things would break that. The point at which a memtable is full depends on
// skip list node heights, which come from a per-thread random generator, so
// callers flush based on their own counts. The cache shard of a block depends
// on a random session ID, so caches have a single shard.

#ifndef JACO_STORAGE_ROCKSDB_OPTIONS_H_
#define JACO_STORAGE_ROCKSDB_OPTIONS_H_

#include <rocksdb/env.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>

#include <cstddef>

namespace jaco::storage {

// Returns options that create a missing database, disable compression, record
// checksums (storage/block_checksums.h) and flush only on request. The caller
// must set `table_factory`.
rocksdb::Options RepeatableOptions(rocksdb::Env* env);

// Returns table options with a new block cache of `cache_bytes`.
rocksdb::BlockBasedTableOptions RepeatableTableOptions(size_t cache_bytes);

// Returns the options that every iterator must use. With the defaults, RocksDB
// before 8.7 skips the rest of a level and reports success when it cannot open
// a table file or read its first block. That bug is in the handling of range
// deletions, which these options turn off, so a database that is read with them
// must never be written with DeleteRange.
rocksdb::ReadOptions ScanOptions();

}  // namespace jaco::storage

#endif  // JACO_STORAGE_ROCKSDB_OPTIONS_H_
