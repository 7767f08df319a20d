// Sends a store to another server as RocksDB's own files, so that neither side
// has to rebuild it row by row. See "Key store" in docs/internals/formats.md.
//
// Only the receiver verifies the files. Every problem with them ends the
// transfer with kInvalidArgument. The receiver then asks for a StoreExport,
// which also tells the sender if its store is corrupt.

#ifndef JACO_KV_ROCKSDB_FILE_TRANSFER_H_
#define JACO_KV_ROCKSDB_FILE_TRANSFER_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/store/backend.h"

namespace jaco::kv {

// Opens the files of `db`, whose durable state must be at `header`. They keep
// their disk space while the snapshot exists. Returns nullptr if the store is
// small, has too many files, or one of them cannot be opened.
std::shared_ptr<KvSnapshot> SendFiles(env::FileSystem& fs, KvDatabase& db,
                                      const Header& header);

// Implements BackendFactory::receive_files.
absl::StatusOr<std::unique_ptr<KvSnapshotSink>> ReceiveFiles(
    env::FileSystem& fs, const std::string& directory,
    const KvDatabaseOptions& options);

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_FILE_TRANSFER_H_
