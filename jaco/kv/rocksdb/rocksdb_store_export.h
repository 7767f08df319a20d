// Exports and imports a whole store in chunks while writes continue. This is
// used for backups, and for servers that are too far behind to catch up from
// the log.
//
//   std::shared_ptr<StoreExport> source = rows.BeginExport();  // Apply thread.
//   auto target = StoreImport::Open(fs, directory, options);
//   while (!(*target)->done()) {  // Each side may run on any thread.
//     (*target)->Add(*source->Read((*target)->position()));
//   }
//
// docs/internals/formats.md specifies the chunk format.

#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_EXPORT_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_EXPORT_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/rocksdb/export_verifier.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/store/store.h"

namespace rocksdb {
class Snapshot;
}  // namespace rocksdb

namespace jaco::kv {

class SortedRowWriter;

// Returns the position after `chunk`, which must have come from a StoreExport.
std::string EndOfChunk(absl::string_view chunk);

// Passes the metadata and the latest rows in `chunk` to the callbacks, and
// returns the revision of the export. Returns nullopt if the chunk is corrupt,
// possibly after some callbacks have run.
std::optional<Revision> ReadChunk(
    absl::string_view chunk,
    absl::FunctionRef<void(absl::string_view name, absl::string_view value)>
        take_metadata,
    absl::FunctionRef<void(absl::string_view key, const Row& row)> take_row);

// An immutable snapshot of a store. While it exists, compacted history keeps
// using disk space. Any thread may use it, but only one at a time.
class StoreExport {
 public:
  // `header` must describe the current state of `db`.
  StoreExport(std::shared_ptr<KvDatabase> db, const Header& header);
  ~StoreExport();

  StoreExport(const StoreExport&) = delete;
  StoreExport& operator=(const StoreExport&) = delete;

  const Header& header() const { return header_; }
  const rocksdb::Snapshot* snapshot() const { return snapshot_; }

  // Returns the chunk that starts at `position`, which is "" or the end of an
  // earlier chunk. Returns kInvalidArgument for any other position, and
  // propagates read errors. If all earlier chunks have been read, the last
  // chunk is returned only if ExportVerifier finds the export complete;
  // otherwise this returns a corruption error.
  absl::StatusOr<std::string> Read(absl::string_view position);

 private:
  absl::StatusOr<std::string> Scan(absl::string_view position) const;

  const std::shared_ptr<KvDatabase> db_;
  const Header header_;
  const rocksdb::Snapshot* const snapshot_;
  ExportVerifier verifier_;
  // The position up to which `verifier_` has seen all rows. It never moves past
  // the start of the last chunk, so every read of that chunk is verified.
  std::string verified_;
};

// Builds a store from the chunks of a StoreExport. Not thread-safe.
class StoreImport {
 public:
  // Starts an import in the empty `directory`, or resumes from what an earlier
  // import made durable there. Returns the errors of KvDatabase::Open, and
  // kFailedPrecondition if the directory holds a complete store.
  static absl::StatusOr<std::unique_ptr<StoreImport>> Open(
      env::FileSystem& fs, const std::string& directory,
      const KvDatabaseOptions& options);
  ~StoreImport();

  // Returns the position at which the next chunk must start. Unless the
  // position is "", the chunk must have the same header(). Importing a
  // different state requires an empty directory.
  const std::string& position() const { return position_; }
  const Header& header() const { return header_; }
  // Returns true once the store is complete and durable. RocksDbStore can open
  // it after this object is destroyed.
  bool done() const { return done_; }

  // Adds the next chunk. Returns kInvalidArgument if the chunk is corrupt, out
  // of order or from a different state; the caller may then try another chunk.
  // Also returns kInvalidArgument for the last chunk of an export that
  // ExportVerifier finds incomplete. Propagates write errors.
  absl::Status Add(absl::string_view chunk);

  // Makes all chunks so far durable. `Add` calls this periodically and after
  // the last chunk.
  absl::Status Save();

 private:
  explicit StoreImport(std::unique_ptr<KvDatabase> db);
  absl::Status ReadProgress();

  const std::unique_ptr<KvDatabase> db_;
  // Holds the rows added since the last `Save`; nullptr if there are none.
  std::unique_ptr<SortedRowWriter> writer_;
  // Rows of Family::kMeta are buffered until `Save`, because the progress row
  // sorts before them and must be written first.
  std::map<std::string, std::optional<std::string>> meta_;
  Header header_;
  std::string position_;
  ExportVerifier verifier_;
  size_t unsaved_bytes_ = 0;
  bool done_ = false;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_EXPORT_H_
