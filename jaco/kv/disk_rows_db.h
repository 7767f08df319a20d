// The part of the key store that is in RocksDB: families of rows, and the
// header that says which state they are. docs/formats.md has the bytes.

#ifndef JACO_KV_DISK_ROWS_DB_H_
#define JACO_KV_DISK_ROWS_DB_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/disk_rows_format.h"
#include "jaco/kv/disk_rows_iterator.h"
#include "jaco/kv/rows.h"
#include "jaco/storage/error_slot.h"
#include "jaco/storage/rocksdb_env.h"

// RocksDB's headers are heavy.
namespace rocksdb {
class ColumnFamilyHandle;
class DB;
class Slice;
class Snapshot;
class Status;
class WriteBatch;
}  // namespace rocksdb

namespace jaco::kv {

enum class Family { kMeta, kLatest, kHistory, kIndex };
inline constexpr int kFamilies = 4;

// Fewer deletions never cause a compaction.
inline constexpr int kManyDeletions = 512;

struct RowsDbOptions {
  size_t cache_bytes = size_t{512} << 20;
  storage::RocksDbThreads threads = storage::RocksDbThreads::kCaller;
};

// One thread at a time writes, others may read meanwhile.
class RowsDb {
 public:
  // Creates `directory` when it is missing; its parent exists. `fs` outlives
  // the result. Errors: kFailedPrecondition when another has it open or the
  // format is of another version, kDataLoss, and those of `fs`.
  static absl::StatusOr<std::unique_ptr<RowsDb>> Open(
      env::FileSystem& fs, const std::string& directory,
      const RowsDbOptions& options);
  ~RowsDb();

  RowsDb(const RowsDb&) = delete;
  RowsDb& operator=(const RowsDb&) = delete;

  // Reading. Errors: kDataLoss, and those of the file system.

  // kFailedPrecondition when an import has not come to its end.
  absl::StatusOr<Header> ReadHeader();
  // The value of a key in Family::kMeta.
  absl::StatusOr<std::optional<std::string>> ReadMeta(const std::string& key);
  absl::StatusOr<std::map<std::string, std::string>> ReadNotes();
  absl::StatusOr<std::optional<Row>> Get(absl::string_view key);
  // The same without reading a file. False: only Get can tell.
  bool GetCached(absl::string_view key, std::optional<Row>* row);
  // The rows of all `keys`, in their order.
  absl::StatusOr<std::vector<std::optional<Row>>> GetAll(
      absl::Span<const absl::string_view> keys);
  // The row that the change at `place` replaced. Damage when there is no
  // such change.
  absl::StatusOr<std::optional<Row>> GetBefore(Place place);
  // Over the rows of a family before `end`, where there is one, as of
  // `snapshot`, or now. Outlived by this object and the snapshot.
  std::unique_ptr<RowsIterator> Iterate(
      Family family, std::optional<std::string> end = std::nullopt,
      const rocksdb::Snapshot* snapshot = nullptr);
  // Why `iterator` is not valid: ok at the end. To be asked whenever it turns
  // invalid: rows that cannot be read look like the end otherwise.
  absl::Status StatusOf(const RowsIterator& iterator) const;
  absl::Status Translate(const rocksdb::Status& status) const;
  absl::Status Damage(absl::string_view message) const;

  // Writing.

  // For every later read, not yet durable. Empties `batch`.
  absl::Status Write(rocksdb::WriteBatch& batch);
  // Makes all that was written durable, at once.
  absl::Status Flush();
  // Takes space back: history before `revision` is of no use. Durable state
  // says so already.
  absl::Status Drop(Revision revision);
  // Rewrites families that are small, without what was deleted in them. Larger
  // ones get rid of that by themselves, in time.
  absl::Status TidyUp();

  // The size of the files that have rows. Any thread.
  uint64_t bytes() const { return bytes_; }

  rocksdb::ColumnFamilyHandle* handle(Family family) const {
    return handles_[static_cast<size_t>(family)];
  }
  rocksdb::DB& db() const { return *db_; }

 private:
  class Listener;
  class DropOld;

  RowsDb(env::FileSystem& fs, std::string directory,
         const RowsDbOptions& options);
  absl::Status OpenFamilies(size_t cache_bytes);
  absl::StatusOr<std::optional<Row>> ReadRow(const rocksdb::Status& status,
                                             const rocksdb::Slice& value);
  // Runs what is in the queue, and finds errors that no caller saw.
  absl::Status Finish(const rocksdb::Status& status);
  absl::Status ThinOutIndex(Revision revision);
  absl::Status Rewrite(Family family);
  void CountBytes(rocksdb::DB& db);

  const std::string directory_;
  const storage::RocksDbThreads threads_;
  storage::RocksDbEnv env_;  // outlives db_
  storage::ErrorSlot background_error_;
  std::unique_ptr<DropOld> drop_old_;
  std::unique_ptr<rocksdb::DB> db_;
  std::array<rocksdb::ColumnFamilyHandle*, kFamilies> handles_ = {};

  // Where ThinOutIndex goes on; nullopt: it has been everywhere since
  // `thinned_for_`.
  std::optional<std::string> thin_from_;
  Revision thinned_for_ = 0;
  std::atomic<uint64_t> bytes_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_DISK_ROWS_DB_H_
