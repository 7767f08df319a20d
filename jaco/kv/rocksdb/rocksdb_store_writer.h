// Two ways to write sorted rows to RocksDB. Both produce table files.

#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_WRITER_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_WRITER_H_

#include <memory>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"

namespace jaco::kv {

// Only one writer may exist at a time for a KvDatabase, which must outlive it.
// Keys must be written in ascending order within each column family. After an
// error, further calls do nothing.
class SortedRowWriter {
 public:
  virtual ~SortedRowWriter() = default;

  virtual void Put(Family family, absl::string_view key,
                   absl::string_view value) = 0;
  virtual void Delete(Family family, absl::string_view key) = 0;
  // Makes all rows durable atomically. Call this last. Returns the first error
  // of any call on this writer.
  virtual absl::Status Commit() = 0;
};

// Returns a writer that goes through RocksDB's memtables.
std::unique_ptr<SortedRowWriter> NewBatchWriter(KvDatabase& db);

// Returns a writer that builds table files itself and has RocksDB ingest them.
// This takes less than half the time but needs a few more syncs. Removes any
// files that an earlier writer left behind in a crash.
std::unique_ptr<SortedRowWriter> NewTableWriter(KvDatabase& db);

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_WRITER_H_
