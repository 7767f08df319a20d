// The RocksDB part of the key store: its column families, and the header that
// identifies their state. docs/internals/formats.md specifies the encoding.

#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_DB_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_DB_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"
#include "jaco/storage/error_slot.h"
#include "jaco/storage/rocksdb_env.h"
#include "jaco/storage/table_checksum.h"

// Forward declarations, because RocksDB's headers are slow to compile.
namespace rocksdb {
class ColumnFamilyHandle;
struct ColumnFamilyOptions;
class DB;
class RateLimiter;
struct ReadOptions;
class Slice;
class Snapshot;
class Status;
class WriteBatch;
}  // namespace rocksdb

namespace jaco::kv {

class ObsoleteRows;

enum class Family { kMeta, kLatest, kHistory, kIndex, kValues };
// The families that every store and every export has.
inline constexpr int kFamilies = 4;
inline constexpr int kStoredFamilies = 5;

// The minimum number of deletions that can trigger a RocksDB compaction.
inline constexpr int kManyDeletions = 512;

// The sizes at which the store splits its data. The simulator lowers them, so
// that a few keys fill several blocks, files, levels and chunks.
struct KvDatabaseSizes {
  size_t block_bytes = size_t{8} << 10;
  uint64_t file_bytes = uint64_t{32} << 20;
  uint64_t level_bytes = uint64_t{256} << 20;
  // While the index is being pruned, one of its files is rewritten after each
  // flush.
  uint64_t index_file_bytes = uint64_t{8} << 20;
  // The number of compacted revisions that starts a pruning pass over the
  // index.
  Revision prune_revisions = 100'000;
  // The minimum size of a layer that is written with NewTableWriter. For a
  // smaller layer, that writer's extra syncs outweigh its benefit.
  size_t ingest_bytes = size_t{4} << 20;
  // The maximum size of a column family that is defragmented in one piece, and
  // the amount of a larger one that is rewritten between two flushes.
  uint64_t rewrite_bytes = uint64_t{128} << 20;
  // A chunk of an export ends with the row that reaches this size.
  size_t export_chunk_bytes = size_t{1} << 20;
  // The minimum size of the latest rows that are cached when the store opens.
  uint64_t preload_bytes = uint64_t{1} << 20;
  // The minimum size of a value that is stored apart from its row.
  size_t separate_value_bytes = size_t{8} << 10;
  // The minimum size of a store that is sent to other servers as files.
  uint64_t send_files_bytes = uint64_t{32} << 20;
};

struct KvDatabaseOptions {
  size_t cache_bytes = size_t{512} << 20;
  storage::RocksDbThreads threads = storage::RocksDbThreads::kCaller;
  KvDatabaseSizes sizes = {};
};

struct ReadAt {
  const rocksdb::Snapshot* snapshot = nullptr;  // Null for the current state.
  bool fills_cache = true;

  rocksdb::ReadOptions Options() const;
};

// One thread at a time may write, while other threads read.
class KvDatabase {
 public:
  // Opens the database, creating `directory` if needed; its parent must exist.
  // `fs` must outlive the database. Returns kFailedPrecondition if the database
  // is already open or has an unsupported format version, kDataLoss for
  // corruption, and errors from `fs`.
  static absl::StatusOr<std::unique_ptr<KvDatabase>> Open(
      env::FileSystem& fs, const std::string& directory,
      const KvDatabaseOptions& options);
  // Implements BackendFactory::check_before_open.
  static absl::Status CheckBeforeOpen(env::FileSystem& fs,
                                      const std::string& directory,
                                      raft::LogIndex applied_min);
  ~KvDatabase();

  KvDatabase(const KvDatabase&) = delete;
  KvDatabase& operator=(const KvDatabase&) = delete;

  // Reads. These methods return kDataLoss for corruption, and file system
  // errors.

  const KvDatabaseSizes& sizes() const { return sizes_; }

  // Returns the header, or kFailedPrecondition if an import is unfinished.
  absl::StatusOr<Header> ReadHeader();
  // Returns the value of `key` in Family::kMeta, or nullopt if it is absent.
  absl::StatusOr<std::optional<std::string>> ReadMeta(const std::string& key);
  absl::Status ReadAllMetadata(Store::VisitMetadata visit);
  // Frees the space of deleted metadata. Few writes go to its column family, so
  // RocksDB would take very long to do that by itself.
  absl::Status ReclaimMetadata();
  // Returns the part of bytes() that is metadata.
  uint64_t metadata_bytes() const { return metadata_bytes_; }
  absl::StatusOr<std::optional<Row>> Get(absl::string_view key);
  // Like `Get`, but the row may have a reference.
  absl::StatusOr<std::optional<Row>> GetStored(absl::string_view key,
                                               ReadAt at = {});
  // Like `Get`, but never reads a file. Returns false if the result is not
  // cached.
  bool GetCached(absl::string_view key, std::optional<Row>* row);
  // Returns the latest rows of `keys`, in the same order.
  absl::StatusOr<std::vector<std::optional<Row>>> GetAll(
      absl::Span<const absl::string_view> keys);
  // Returns the row that the change at `place` replaced, which may have a
  // reference. Returns a corruption error if there is no such change.
  absl::StatusOr<std::optional<Row>> GetBefore(Place place, ReadAt at = {});
  // Returns an iterator over `family` that stops before `end`, if set. It reads
  // at `snapshot`, or the current state if that is null. This object and the
  // snapshot must outlive the iterator.
  std::unique_ptr<FamilyIterator> Iterate(
      Family family, std::optional<std::string> end = std::nullopt,
      const rocksdb::Snapshot* snapshot = nullptr,
      IteratorUse use = IteratorUse::kScan);
  // Returns OK if `iterator` reached the end, or the error that stopped it.
  // Call this whenever an iterator becomes invalid; otherwise a read error
  // looks like the end of the data.
  absl::Status StatusOf(const FamilyIterator& iterator) const;
  absl::Status Translate(const rocksdb::Status& status) const;
  absl::Status Damage(absl::string_view message) const;

  // Writes.

  // Creates Family::kValues. Requires !has_values().
  absl::Status CreateValues();
  bool has_values() const { return handle(Family::kValues) != nullptr; }
  // Applies and clears `batch`. Later reads see it, but it is not durable yet.
  absl::Status Write(rocksdb::WriteBatch& batch);
  // Makes all earlier writes durable, atomically.
  absl::Status Flush();
  // Reclaims the space of history before `revision`. The durable header must
  // already show that history as compacted.
  absl::Status Drop(Revision revision);
  // Rewrites small column families to drop deleted data. Larger ones, and
  // Family::kValues, need a Defragmenter.
  absl::Status Defragment();
  // Like CompactFiles, but drops as much as Defragment does, and the separate
  // values that were replaced up to revision `oldest`. Keeps the latest rows
  // and values that one of `snapshots` needs. Every write must be durable.
  absl::StatusOr<bool> DropGarbage(
      Family family, const std::vector<std::string>& names, int level,
      Revision oldest, const std::vector<const rocksdb::Snapshot*>& snapshots);
  // Compacts the table files `names` of `family` into `level`. Returns false if
  // a background compaction is using one of them or has already replaced it.
  absl::StatusOr<bool> CompactFiles(Family family,
                                    const std::vector<std::string>& names,
                                    int level);

  // Returns true if the disk can take `bytes` now. One table file always counts
  // as fitting, because no step can be smaller.
  bool HasRoomFor(uint64_t bytes);
  // Pauses RocksDB's own compactions if one might not fit on the disk, or
  // resumes them. A compaction that fails makes the database unusable.
  absl::Status FitCompactionsToDisk();
  bool compactions_are_paused() const { return compactions_are_paused_; }

  // Limits the rate of writes to table files, which is unlimited at first. Has
  // no effect without RocksDB's own threads. Thread-safe.
  void SetWritePace(int64_t bytes_per_second);
  // See WriteBacklog::excess_files.
  size_t CountExcessFiles() const;

  // Returns the total size of the table files. Thread-safe.
  uint64_t bytes() const { return bytes_; }
  // Returns the part of bytes() that is in Family::kLatest.
  uint64_t LatestBytes() const { return latest_bytes_; }
  // Returns the part of bytes() that is in Family::kValues.
  uint64_t value_bytes() const { return value_bytes_; }
  // Measures the history up to and including revision `compacted`, with its
  // part of the index. The next method returns the result, and is thread-safe.
  void CountCompactedHistory(Revision compacted);
  uint64_t compacted_history_bytes() const { return compacted_history_bytes_; }
  // Returns the table files, sorted by path. Thread-safe.
  std::vector<storage::TableFile> TableFiles() const;

  rocksdb::ColumnFamilyHandle* handle(Family family) const {
    return handles_[static_cast<size_t>(family)];
  }
  rocksdb::DB& db() const { return *db_; }

 private:
  class Listener;
  class DropOld;

  KvDatabase(env::FileSystem& fs, std::string directory,
             const KvDatabaseOptions& options);
  // Returns a corruption error if there are table files but no CURRENT file.
  absl::Status CheckCurrentFile(env::FileSystem& fs) const;
  absl::Status OpenFamilies(size_t cache_bytes, bool read_only);
  // Returns the handles of the column families that exist.
  std::vector<rocksdb::ColumnFamilyHandle*> Handles() const;
  // Returns `stored` with its value instead of a reference.
  absl::StatusOr<std::optional<Row>> WithValue(
      absl::string_view key, absl::StatusOr<std::optional<Row>> stored);
  absl::StatusOr<std::optional<Row>> ReadRow(const rocksdb::Status& status,
                                             const rocksdb::Slice& value) const;
  // Runs RocksDB's queued background work. Returns any background error, or
  // else `status`.
  absl::Status Finish(const rocksdb::Status& status);
  // Returns a bound on the size of any compaction, before the database is open.
  uint64_t LargestCompactionBytes() const;
  absl::Status PruneIndex(Revision revision);
  absl::Status Rewrite(Family family);
  void CountBytes(rocksdb::DB& db);

  env::FileSystem& fs_;
  const std::string directory_;
  const storage::RocksDbThreads threads_;
  const KvDatabaseSizes sizes_;
  storage::RocksDbEnv env_;  // Must outlive `db_`.
  storage::ErrorSlot background_error_;
  std::unique_ptr<DropOld> drop_old_;
  std::shared_ptr<ObsoleteRows> obsolete_rows_;
  std::atomic<uint64_t> metadata_bytes_ = 0;
  std::shared_ptr<rocksdb::RateLimiter> rate_limiter_;
  std::unique_ptr<rocksdb::DB> db_;
  std::array<std::atomic<rocksdb::ColumnFamilyHandle*>, kStoredFamilies>
      handles_ = {};
  std::unique_ptr<rocksdb::ColumnFamilyOptions> value_options_;

  // The key at which PruneIndex resumes, or nullopt if it has finished the pass
  // for revision `thinned_for_`.
  std::optional<std::string> thin_from_;
  Revision thinned_for_ = 0;
  bool compactions_are_paused_ = false;
  std::atomic<uint64_t> bytes_ = 0;
  std::atomic<bool> is_open_ = false;  // True while `handles_` are valid.
  std::atomic<uint64_t> latest_bytes_ = 0;
  std::atomic<uint64_t> value_bytes_ = 0;
  std::atomic<uint64_t> compacted_history_bytes_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_DB_H_
