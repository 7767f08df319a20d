// The checks that precede opening a KvDatabase. When RocksDB opens a database,
// it deletes every table file that the manifest does not list, even if the
// manifest is what is corrupt.

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/raft/types.h"
#include "jaco/storage/file_scrub.h"
#include "jaco/storage/read_only_file_system.h"

namespace jaco::kv {

// A store whose creation was interrupted passes this check, because CURRENT is
// durable before the first table file is written. A store whose removal was
// interrupted fails it if CURRENT was deleted before the table files. The
// caller then replaces the store, as it does when a table file is missing.
absl::Status KvDatabase::CheckCurrentFile(env::FileSystem& fs) const {
  const auto exists = fs.Exists(absl::StrCat(directory_, "/CURRENT"));
  if (!exists.ok() || *exists) return exists.status();
  const auto tables = storage::ListPaths(fs, directory_, ".sst");
  if (!tables.ok() || tables->empty()) return tables.status();
  return Damage("there are table files, but the file CURRENT is missing");
}

// This check is needed because RocksDB mistakes a truncated manifest or a
// corrupt record length for a write that a crash interrupted, and silently
// opens an earlier state.
absl::Status KvDatabase::CheckBeforeOpen(env::FileSystem& fs,
                                         const std::string& directory,
                                         raft::LogIndex applied_min) {
  constexpr size_t kCacheBytes = size_t{1} << 20;
  storage::ReadOnlyFileSystem files(fs);
  const auto tables = storage::ListPaths(files, directory, ".sst");
  if (!tables.ok() || tables->empty()) return tables.status();
  KvDatabase db(files, directory, {});
  absl::Status status = db.CheckCurrentFile(files);
  if (status.ok()) status = db.OpenFamilies(kCacheBytes, /*read_only=*/true);
  if (!status.ok()) return status;
  const absl::StatusOr<Header> header = db.ReadHeader();
  if (!header.ok() || header->applied >= applied_min) return header.status();
  return db.Damage(
      absl::StrCat("its manifest ends at log index ", header->applied.value(),
                   ", but it must reach index ", applied_min.value()));
}

}  // namespace jaco::kv
