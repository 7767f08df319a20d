// A Store in RocksDB with an in-memory write buffer. A write only touches
// memory. A flush writes all changed rows to disk together, each row once.
//
// After a restart, the store is at durable(), and the Raft log has the later
// entries. Two threads are involved: the apply thread calls all methods, and
// another thread runs the jobs that BeginFlush returns.
//
//   if (rows.WantsFlush()) {
//     Submit(rows.BeginFlush(), [&](absl::Status status) {  // Apply thread.
//       Check(rows.EndFlush(status));  // May compact the log to durable().
//     });
//   }
//   while (rows.HasRoom() && !entries.empty()) Apply(TakeFirst(entries), rows);

#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/hash.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/rocksdb/defragmenter.h"
#include "jaco/kv/rocksdb/metadata_digest.h"
#include "jaco/kv/rocksdb/range_index.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_export.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_layer.h"
#include "jaco/kv/rocksdb/rocksdb_store_scan.h"
#include "jaco/kv/rocksdb/row_cache.h"
#include "jaco/kv/rocksdb/value_usage.h"
#include "jaco/kv/rocksdb/write_pace.h"
#include "jaco/kv/store/backend.h"
#include "jaco/kv/store/memory_limits.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

struct RocksDbStoreOptions {
  // The size of buffered changes at which the store requests a flush.
  size_t flush_bytes = size_t{64} << 20;
  // The size of buffered changes at which writers must wait. Up to three times
  // this amount may be in memory: the active layer, the layer being flushed,
  // and the last flushed layer.
  size_t waiting_bytes_max = size_t{192} << 20;
  KvDatabaseOptions db;
  MemoryLimits memory = {};
  // If this is more than two flushes, it is the free space that reopening
  // needs.
  uint64_t free_bytes_to_open = 0;
};

class RocksDbStore final : public Store {
 public:
  // Must run exactly once, and may run on another thread. It shares ownership
  // of the data that it needs, and must be destroyed before the file system.
  using FlushJob = absl::AnyInvocable<absl::Status()>;

  // Opens the store, creating `directory` if needed; its parent must exist.
  // `fs` must outlive the store, and must be thread-safe if jobs run on other
  // threads. Returns kFailedPrecondition if the store is already open or has an
  // unsupported format version, kDataLoss for corruption, and errors from `fs`.
  static absl::StatusOr<std::unique_ptr<RocksDbStore>> Open(
      env::FileSystem& fs, const std::string& directory,
      const RocksDbStoreOptions& options);
  ~RocksDbStore() override;

  raft::LogIndex applied() const override { return header_.applied; }
  Revision revision() const override { return header_.revision; }
  Revision compacted() const override { return header_.compacted; }
  uint32_t partial_changes() const override { return header_.partial_changes; }

  absl::StatusOr<std::optional<Row>> Get(absl::string_view key) override;
  absl::Status Expect(absl::Span<const absl::string_view> keys) override;
  absl::Status Scan(const KeyRange& range, Revision at, Visit visit) override;
  absl::Status ScanKeys(const KeyRange& range, Revision at,
                        Visit visit) override;
  absl::Status ScanReferences(const KeyRange& range, Revision at,
                              Visit visit) override;
  std::optional<int64_t> Count(const KeyRange& range,
                               Revision at) const override;
  absl::Status ReplayFrom(Place from, VisitChange visit) override;
  absl::Status ReplayReferences(Place from, VisitChange visit) override;
  absl::Status Load(absl::string_view key, Row& row) override;
  absl::Status ScanMetadata(absl::string_view prefix,
                            VisitMetadata visit) override;
  // Requires HasRoom(), unless the batch is part of a group or only advances
  // the applied index.
  absl::Status Write(Batch batch) override;
  absl::Status Compact(raft::LogIndex applied, Revision revision) override;
  absl::Status SkipTo(raft::LogIndex applied, Revision revision) override;

  // Returns false when the disk cannot keep up with writes. Committed entries
  // must then wait until a flush finishes, but reads continue.
  bool HasRoom() const;

  // Returns true if enough has changed for a flush and no flush is in progress.
  bool WantsFlush() const;
  // Returns a job that makes all writes so far durable. Requires !flushing().
  FlushJob BeginFlush();
  // Finishes a flush. Takes the job's status and returns it. After an error, no
  // durable data is lost, but the store must be reopened.
  absl::Status EndFlush(absl::Status status);
  bool flushing() const { return frozen_ != nullptr; }

  // Returns an immutable export of the whole store as of durable(). Flush first
  // to get a newer state. Requires !flushing(). The export may outlive the
  // store.
  std::shared_ptr<StoreExport> BeginExport();
  // The same as files, or nullptr; see SendFiles.
  std::shared_ptr<KvSnapshot> ExportFiles(env::FileSystem& fs);

  // See the methods with the same names in `Backend`.
  bool HasInMemory(absl::Span<const absl::string_view> keys, size_t bytes_max);
  absl::StatusOr<bool> LoadIndex(int64_t keys_max);
  void AllowSeparateValues() { may_separate_values_ = true; }
  uint64_t bytes() const;
  uint64_t garbage_bytes() const;
  std::vector<storage::TableFile> TableFiles() const {
    return db_->TableFiles();
  }
  void HurryFlush();
  void Defragment();
  bool NeedsMoreDefragmentSteps() const {
    return defragment_ &&
           !(value_defragmenter_->is_done() && defragmenter_->is_done());
  }

  // Returns the applied index that is guaranteed to survive a restart.
  raft::LogIndex durable() const { return stored_.applied; }

 private:
  RocksDbStore(const RocksDbStoreOptions& options,
               std::shared_ptr<KvDatabase> db, const Header& header);

  // Checks the metadata that was read at startup against its stored digest.
  absl::Status VerifyNotes();
  absl::Status ReadValueUsage();
  void EditNote(const MetadataEdit& edit);
  void EditBulkNote(const MetadataEdit& edit);
  absl::StatusOr<std::string> ReadBulkNote(const std::string& name) const;

  // Returns the layers, newest first. Some may be nullptr.
  std::array<const MemoryLayer*, 3> Layers() const {
    return {active_.get(), frozen_.get(), flushed_.get()};
  }
  // Returns the latest row of `key`, or nullptr if it is not in memory.
  const std::optional<Row>* FindInMemory(const HashedKey& key) const;
  // Returns a corruption error if the database gave no `row` for a key that the
  // index has. A block that was written over another has a valid checksum.
  absl::Status CheckLookup(absl::string_view key,
                           const std::optional<Row>& row) const;
  // Discards previously prefetched rows, and returns the keys that are not in
  // memory.
  std::vector<absl::string_view> FindMissing(std::vector<HashedKey> left);
  std::vector<HashedKey> Prefetch(
      absl::Span<const absl::string_view> keys) const;
  void Keep(absl::string_view key, std::optional<Row> row);
  void UpdateWritePace();
  LayeredView View() const;
  // Removes and returns the exports that nothing else references.
  std::vector<std::shared_ptr<StoreExport>> TakeEndedExports();
  // Returns the part of the next flush that defragments, or null.
  FlushJob TakeDefragmentStep();
  // Returns true if at least half of the separate values can be dropped.
  bool HasManyOldValues() const;
  // Returns the oldest revision that the store or any export still needs.
  Revision OldestNeededRevision() const;

  const RocksDbStoreOptions options_;
  const std::shared_ptr<KvDatabase> db_;
  Header header_;
  // The last state that was completely written to the database.
  Header stored_;
  std::map<std::string, std::string> metadata_;
  MetadataDigest metadata_digest_;
  // Describes the bulk records, whose values are empty in `metadata_`.
  struct BulkNote {
    Hash128 hash;
    size_t bytes = 0;
  };
  std::map<std::string, BulkNote> bulk_;
  uint64_t bulk_bytes_ = 0;
  // Whether the space of deleted bulk records has yet to be reclaimed, and
  // whether the flush in progress does that.
  bool has_deleted_bulk_ = false;
  bool reclaims_bulk_ = false;
  RangeIndex index_{header_};

  std::unique_ptr<MemoryLayer> active_ = std::make_unique<MemoryLayer>();
  // The layer being flushed, or nullptr if no flush is in progress.
  std::shared_ptr<MemoryLayer> frozen_;
  Header frozen_header_;
  // The last flushed layer. Its rows are also in the database, but lookups are
  // faster here, and recently written keys are often written again.
  std::shared_ptr<MemoryLayer> flushed_;
  // Finished exports are destroyed by a flush job, because releasing a snapshot
  // can make RocksDB do work.
  std::vector<std::shared_ptr<StoreExport>> exports_;
  // Writes never trim the cache, because that could evict rows that HasInMemory
  // has reported as present.
  RowCache cache_{options_.db.cache_bytes / 8};
  // Rows that `Expect` has prefetched and that are in no layer.
  absl::flat_hash_map<std::string, std::optional<Row>> expected_;
  WriteBacklog backlog_{.flush_bytes = options_.flush_bytes};
  // True until a flush rewrites the small column families. Before that, flushes
  // run the steps of `defragmenter_`.
  bool defragment_ = false;
  const std::shared_ptr<Defragmenter> defragmenter_ =
      std::make_shared<Defragmenter>(Family::kLatest, Family::kIndex);
  // Also runs without a defragmentation, because RocksDB's compactions drop no
  // values.
  const std::shared_ptr<Defragmenter> value_defragmenter_ =
      std::make_shared<Defragmenter>(Family::kValues, Family::kValues);
  bool may_separate_values_ = false;
  ValueUsage value_usage_;  // As of `stored_`.
  // The copy that the flush in progress updates.
  std::shared_ptr<ValueUsage> frozen_value_usage_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_H_
