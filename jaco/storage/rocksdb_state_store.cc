// One RocksDB database, one column family; docs/internals/formats.md says what
// is in it.
//
// Durability: there is no write-ahead log, so a write lasts once the memtable
// that it is in has become a table file. A batch is in one memtable whole, and
// the batch has the applied index in it: whatever a crash leaves is the state
// at some applied index.

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/iterator.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/env/file_system.h"
#include "jaco/raft/types.h"
#include "jaco/storage/applied_row.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/read_only_file_system.h"
#include "jaco/storage/rocksdb_env.h"
#include "jaco/storage/rocksdb_options.h"
#include "jaco/storage/rocksdb_status.h"
#include "jaco/storage/state_checksum.h"
#include "jaco/storage/state_store.h"

namespace jaco::storage {
namespace {

constexpr char kMetaKey[] = "m";
constexpr char kRowPrefix = 'r';

// Flushed by itself once this much is waiting.
constexpr uint64_t kUnflushedBytesMax = uint64_t{4} << 20;
// Counted for each write, even if it only advances the applied index.
constexpr uint64_t kWriteOverheadBytes = 40;
constexpr size_t kCacheBytes = size_t{1} << 20;

// Flushes fail in the background, where no caller sees their status.
class BackgroundErrors final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason,
                         rocksdb::Status* error) override {
    if (first_.ok()) first_ = *error;
  }
  const rocksdb::Status& first() const { return first_; }

 private:
  rocksdb::Status first_;
};

// Memory: a memtable of some 4 MiB twice over (one being flushed), 1 MiB of
// blocks, the indexes of a few dozen tables.
void LimitMemory(rocksdb::Options& options) {
  options.max_open_files = 64;
  options.table_factory.reset(
      rocksdb::NewBlockBasedTableFactory(RepeatableTableOptions(kCacheBytes)));
  options.target_file_size_base = uint64_t{4} << 20;
  options.max_bytes_for_level_base = uint64_t{16} << 20;
  options.max_manifest_file_size = uint64_t{1} << 20;
}

rocksdb::Options MakeOptions(rocksdb::Env* env,
                             std::shared_ptr<rocksdb::EventListener> listener,
                             const std::optional<StateChecksum>* checksum) {
  rocksdb::Options options = RepeatableOptions(env);
  options.table_properties_collector_factories.push_back(
      RecordInTables(checksum));
  options.listeners.push_back(std::move(listener));
  LimitMemory(options);
  return options;
}

// Names the files that make up a database: without it there is none.
constexpr absl::string_view kCurrentName = "/CURRENT";
// RocksDB's own files, and what compactions write before they remove anything.
constexpr uint64_t kRoomBesideState = uint64_t{1} << 20;
constexpr uint64_t kRoomTimesState = 2;

absl::Status RemoveFiles(env::FileSystem& fs, const std::string& directory) {
  const auto names = fs.List(directory);
  if (!names.ok()) return names.status();
  absl::Status status;
  for (const std::string& name : *names) {
    status.Update(fs.Remove(absl::StrCat(directory, "/", name)));
  }
  return status;
}

// A file of that size is made and removed again.
absl::Status CheckSpace(env::FileSystem& fs, const std::string& directory,
                        uint64_t bytes) {
  const std::string path = absl::StrCat(directory, "/room.tmp");
  absl::Status status;
  {
    const auto file = fs.Open(path, env::OpenMode::kCreateTruncate);
    if (!file.ok()) return file.status();
    status = (*file)->Preallocate(bytes);
  }
  status.Update(fs.Remove(path));
  return status;
}

absl::string_view View(const rocksdb::Slice& slice) {
  return absl::string_view(slice.data(), slice.size());
}

// The new value of each changed row. nullopt marks a deletion.
using PendingRows =
    absl::flat_hash_map<std::string, std::optional<std::string>>;

std::vector<const PendingRows::value_type*> InKeyOrder(
    const PendingRows& rows) {
  std::vector<const PendingRows::value_type*> sorted;
  sorted.reserve(rows.size());
  for (const auto& row : rows) sorted.push_back(&row);
  std::ranges::sort(sorted, {}, &PendingRows::value_type::first);
  return sorted;
}

class RocksDbStateStore final : public StateStore {
 public:
  RocksDbStateStore(env::FileSystem& fs, std::string directory)
      : directory_(std::move(directory)),
        env_(fs),
        background_errors_(std::make_shared<BackgroundErrors>()) {}

  absl::Status Open();
  absl::Status OpenReadOnly();

  absl::StatusOr<StoredState> Load() override;
  absl::Status Write(absl::Span<const RowChange> changes,
                     raft::LogIndex applied) override;
  absl::Status Flush() override;
  raft::LogIndex durable() const override { return durable_; }

 private:
  // Runs what the call that gave `status` left in the queue. The first error
  // of any kind is kept and answers every later call.
  absl::Status Finish(const rocksdb::Status& status);
  absl::Status Fail(absl::Status status);
  // Completes Open and OpenReadOnly, given RocksDB's result.
  absl::Status FinishOpening(rocksdb::Status status);
  absl::Status ReadApplied();
  absl::Status WritePending();
  // Checks that a scan has returned all rows, and starts to track them.
  absl::Status Verify(const StoredState& state);
  absl::Status Translate(const rocksdb::Status& status) const;
  absl::Status ReadAll(rocksdb::Iterator& iterator, StoredState& state) const;

  const std::string directory_;
  RocksDbEnv env_;  // outlives db_
  std::shared_ptr<BackgroundErrors> background_errors_;
  std::optional<StateChecksum> recorded_;  // as of the last flush; outlives db_
  std::unique_ptr<rocksdb::DB> db_;
  absl::Status failed_;
  std::optional<StateChecksumTracker> tracker_;  // nullopt before Load

  // The latest change to each row that RocksDB does not have yet. Nothing is
  // durable before a flush, and one sorted batch is much cheaper than many.
  PendingRows pending_;
  raft::LogIndex applied_;
  raft::LogIndex durable_;
  uint64_t unflushed_bytes_ = 0;
};

absl::Status RocksDbStateStore::Open() {
  rocksdb::DB* db = nullptr;
  const rocksdb::Status status = rocksdb::DB::Open(
      MakeOptions(env_.get(), background_errors_, &recorded_), directory_, &db);
  db_.reset(db);
  return FinishOpening(status);
}

absl::Status RocksDbStateStore::OpenReadOnly() {
  rocksdb::Options options =
      MakeOptions(env_.get(), background_errors_, &recorded_);
  options.create_if_missing = false;
  rocksdb::DB* db = nullptr;
  const rocksdb::Status status =
      rocksdb::DB::OpenForReadOnly(options, directory_, &db);
  db_.reset(db);
  // Unlike Translate, keep the disk's errors apart from corruption.
  if (!status.ok()) return FromRocksDb(status, "state store " + directory_);
  return FinishOpening(status);
}

// The checksum is read before compactions run, so that their output has it.
absl::Status RocksDbStateStore::FinishOpening(rocksdb::Status status) {
  if (status.ok()) status = ReadRecordedChecksum(*db_, &recorded_);
  if (absl::Status opened = Finish(status); !opened.ok()) return opened;
  return ReadApplied();
}

// What is read right after opening comes from table files.
absl::Status RocksDbStateStore::ReadApplied() {
  std::string meta;
  const rocksdb::Status status =
      db_->Get(rocksdb::ReadOptions(), kMetaKey, &meta);
  if (status.IsNotFound()) return Finish(rocksdb::Status::OK());
  if (absl::Status done = Finish(status); !done.ok()) return done;
  const absl::StatusOr<raft::LogIndex> applied =
      DecodeAppliedRow(meta, directory_);
  if (!applied.ok()) return Fail(applied.status());
  applied_ = *applied;
  durable_ = *applied;
  return absl::OkStatus();
}

absl::StatusOr<StoredState> RocksDbStateStore::Load() {
  if (!failed_.ok()) return failed_;
  if (absl::Status written = WritePending(); !written.ok()) return written;
  rocksdb::ReadOptions options = ScanOptions();
  options.fill_cache = false;
  std::unique_ptr<rocksdb::Iterator> iterator(db_->NewIterator(options));
  StoredState state;
  const absl::Status read = ReadAll(*iterator, state);
  const rocksdb::Status status = iterator->status();
  iterator.reset();
  if (absl::Status done = Finish(status); !done.ok()) return done;
  if (!read.ok()) return Fail(read);
  if (absl::Status whole = Verify(state); !whole.ok()) return Fail(whole);
  return state;
}

absl::Status RocksDbStateStore::Verify(const StoredState& state) {
  StateChecksumTracker scanned;
  for (const Row& row : state.rows) scanned.Put(row.key, row.value);
  StateChecksum expected;
  if (tracker_.has_value()) {
    expected = tracker_->At(applied_);
  } else if (recorded_.has_value() && recorded_->applied >= applied_) {
    expected = *recorded_;
  } else {  // The store is empty, or an older version of jaco flushed it last.
    expected = scanned.At(applied_);
  }
  if (scanned.At(state.applied) != expected) {
    return DamageError(
        absl::StrCat("state store ", directory_, ": the ", state.rows.size(),
                     " rows read at index ", state.applied.value(),
                     " do not match the checksum of the ", expected.rows,
                     " rows written at index ", expected.applied.value()));
  }
  tracker_ = std::move(scanned);
  return absl::OkStatus();
}

absl::Status RocksDbStateStore::ReadAll(rocksdb::Iterator& iterator,
                                        StoredState& state) const {
  bool has_meta = false;
  for (iterator.SeekToFirst(); iterator.Valid(); iterator.Next()) {
    const absl::string_view key = View(iterator.key());
    const absl::string_view value = View(iterator.value());
    if (key == kMetaKey) {
      const absl::StatusOr<raft::LogIndex> applied =
          DecodeAppliedRow(value, directory_);
      if (!applied.ok()) return applied.status();
      state.applied = *applied;
      has_meta = true;
    } else if (has_meta && key[0] == kRowPrefix) {
      state.rows.push_back({std::string(key.substr(1)), std::string(value)});
    } else {
      return DamageError(
          absl::StrCat(directory_, ": contains rows that jaco did not write"));
    }
  }
  return absl::OkStatus();
}

absl::Status RocksDbStateStore::Write(absl::Span<const RowChange> changes,
                                      raft::LogIndex applied) {
  if (!failed_.ok()) return failed_;
  if (!tracker_.has_value()) {
    if (absl::Status loaded = Load().status(); !loaded.ok()) return loaded;
  }
  for (const RowChange& change : changes) {
    pending_[change.key] = change.value;
    unflushed_bytes_ += change.key.size() +
                        (change.value.has_value() ? change.value->size() : 0);
  }
  unflushed_bytes_ += kWriteOverheadBytes;
  applied_ = applied;
  return unflushed_bytes_ < kUnflushedBytesMax ? absl::OkStatus() : Flush();
}

absl::Status RocksDbStateStore::WritePending() {
  if (unflushed_bytes_ == 0) return absl::OkStatus();
  rocksdb::WriteBatch batch;
  rocksdb::Status status = batch.Put(kMetaKey, EncodeAppliedRow(applied_));
  std::string key;
  for (const auto* row : InKeyOrder(pending_)) {
    if (!status.ok()) break;
    const auto& [name, value] = *row;
    key.assign(1, kRowPrefix);
    key += name;
    if (value.has_value()) {
      status = batch.Put(key, *value);
      tracker_->Put(name, *value);
    } else {
      status = batch.Delete(key);
      tracker_->Remove(name);
    }
  }
  pending_.clear();
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  options.no_slowdown = true;
  if (status.ok()) status = db_->Write(options, &batch);
  return Finish(status);
}

absl::Status RocksDbStateStore::Flush() {
  if (!failed_.ok()) return failed_;
  if (durable_ == applied_ && unflushed_bytes_ == 0) return absl::OkStatus();
  if (absl::Status written = WritePending(); !written.ok()) return written;
  recorded_ = tracker_->At(applied_);
  rocksdb::FlushOptions options;
  options.wait = false;  // for the queue that Finish runs
  options.allow_write_stall = true;
  if (absl::Status done = Finish(db_->Flush(options)); !done.ok()) return done;
  uint64_t memtables = 0;
  if (!db_->GetIntProperty(rocksdb::DB::Properties::kNumImmutableMemTable,
                           &memtables) ||
      memtables != 0) {
    return Fail(absl::InternalError(
        absl::StrCat(directory_, ": ", memtables, " memtables not flushed")));
  }
  durable_ = applied_;
  unflushed_bytes_ = 0;
  return absl::OkStatus();
}

absl::Status RocksDbStateStore::Finish(const rocksdb::Status& status) {
  env_.RunScheduled();
  absl::Status result = Translate(status);
  if (result.ok()) result = Translate(background_errors_->first());
  if (!result.ok()) return Fail(std::move(result));
  return absl::OkStatus();
}

absl::Status RocksDbStateStore::Fail(absl::Status status) {
  failed_ = status;
  return status;
}

// The log can make the state again, so it does not matter why RocksDB calls it
// corrupt.
absl::Status RocksDbStateStore::Translate(const rocksdb::Status& status) const {
  if (status.ok()) return absl::OkStatus();
  const absl::Status error =
      FromRocksDb(status, absl::StrCat("state store ", directory_));
  return status.IsCorruption() ? DamageError(error.message()) : error;
}

}  // namespace

absl::StatusOr<std::unique_ptr<StateStore>> OpenRocksDbStateStore(
    env::FileSystem& fs, const std::string& directory) {
  absl::Status status = MakeDirectory(fs, directory);
  if (!status.ok()) return status;
  const auto exists = fs.Exists(absl::StrCat(directory, kCurrentName));
  if (!exists.ok()) return exists.status();
  if (!*exists) status = RemoveFiles(fs, directory);
  if (!status.ok()) return status;
  auto store = std::make_unique<RocksDbStateStore>(fs, directory);
  status = store->Open();
  if (!status.ok()) return status;
  return store;
}

absl::Status RemoveRocksDbState(env::FileSystem& fs,
                                const std::string& directory) {
  const absl::StatusOr<bool> exists = fs.Exists(directory);
  if (!exists.ok() || !*exists) return exists.status();
  absl::Status status = fs.Remove(absl::StrCat(directory, kCurrentName));
  if (absl::IsNotFound(status)) status = absl::OkStatus();
  if (status.ok()) status = fs.SyncDirectory(directory);
  return status.ok() ? RemoveFiles(fs, directory) : status;
}

absl::StatusOr<std::unique_ptr<StateStore>> BeginRocksDbStateStore(
    env::FileSystem& fs, const std::string& directory, uint64_t bytes) {
  absl::Status status = RemoveRocksDbState(fs, directory);
  if (status.ok()) status = MakeDirectory(fs, directory);
  if (status.ok()) {
    status =
        CheckSpace(fs, directory, kRoomTimesState * bytes + kRoomBesideState);
  }
  if (!status.ok()) return status;
  auto store = OpenRocksDbStateStore(fs, directory);
  if (!store.ok()) RemoveRocksDbState(fs, directory).IgnoreError();
  return store;
}

absl::StatusOr<StoredState> ReadRocksDbState(env::FileSystem& fs,
                                             const std::string& directory) {
  RocksDbStateStore store(fs, directory);
  const absl::Status opened = store.OpenReadOnly();
  if (!opened.ok()) return opened;
  return store.Load();
}

absl::Status CheckRocksDbStateFiles(env::FileSystem& fs,
                                    const std::string& directory) {
  const auto exists = fs.Exists(absl::StrCat(directory, kCurrentName));
  if (!exists.ok() || !*exists) return exists.status();
  ReadOnlyFileSystem files(fs);
  return RocksDbStateStore(files, directory).OpenReadOnly();
}

}  // namespace jaco::storage
