// Durability: there is no write-ahead log. A write lasts once the memtables of
// all families have become table files, which `atomic_flush` makes one step.
// Files that disk_rows_writer.cc writes itself enter in one step as well.

#include "jaco/kv/disk_rows_db.h"

#include <rocksdb/compaction_filter.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/metadata.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/table_properties_collectors.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/memory/memory.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/disk_rows_format.h"
#include "jaco/kv/disk_rows_iterator.h"
#include "jaco/kv/disk_rows_slice.h"
#include "jaco/kv/rows.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/rocksdb_env.h"
#include "jaco/storage/rocksdb_options.h"
#include "jaco/storage/rocksdb_status.h"

namespace jaco::kv {
namespace {

using storage::RocksDbThreads;

constexpr const char* kNames[kFamilies] = {"default", "latest", "history",
                                           "index"};

constexpr int kOpenFilesMax = 512;
constexpr size_t kBlockBytes = size_t{8} << 10;
constexpr double kBloomBits = 10;
constexpr uint64_t kFileBytes = uint64_t{32} << 20;
constexpr uint64_t kLevelBytes = uint64_t{256} << 20;
// One of these is rewritten after each flush, until the index is thin.
constexpr uint64_t kIndexFileBytes = uint64_t{8} << 20;
// Compacted revisions that are worth a walk through the whole index.
constexpr Revision kThinEvery = 100'000;
// Rows in a row, of which a half were deleted.
constexpr size_t kDeletionWindow = size_t{2} * kManyDeletions;
// Takes some seconds to rewrite.
constexpr uint64_t kRewriteBytesMax = uint64_t{512} << 20;

// For RocksDB with threads of its own.
constexpr int kBackgroundJobs = 2;
// Each compaction of new files rewrites all of the next level.
constexpr int kLevel0Files = 8;
constexpr int kLevel0Slowdown = 20;
constexpr int kLevel0Stop = 36;

rocksdb::Options MakeOptions(rocksdb::Env* env, RocksDbThreads threads) {
  rocksdb::Options options = storage::RepeatableOptions(env);
  options.create_missing_column_families = true;
  options.atomic_flush = true;
  options.max_open_files = kOpenFilesMax;
  options.level_compaction_dynamic_level_bytes = true;
  options.target_file_size_base = kFileBytes;
  options.max_bytes_for_level_base = kLevelBytes;
  if (threads == RocksDbThreads::kSystem) {
    options.max_background_jobs = kBackgroundJobs;
    options.level0_file_num_compaction_trigger = kLevel0Files;
    options.avoid_unnecessary_blocking_io = true;  // GetCached is for the loop
    options.level0_slowdown_writes_trigger = kLevel0Slowdown;
    options.level0_stop_writes_trigger = kLevel0Stop;
  }
  return options;
}

// Only keys are asked for that may not be there.
void SetTables(rocksdb::BlockBasedTableOptions tables, Family family,
               rocksdb::ColumnFamilyOptions& options) {
  tables.block_size = kBlockBytes;
  // Or nothing limits their memory.
  tables.cache_index_and_filter_blocks = true;
  if (family == Family::kLatest) {
    tables.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kBloomBits));
  }
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(tables));
}

}  // namespace

// Flushes and compactions fail where no caller sees their status.
class RowsDb::Listener final : public rocksdb::EventListener {
 public:
  explicit Listener(RowsDb& db) : db_(db) {}
  void OnBackgroundError(rocksdb::BackgroundErrorReason,
                         rocksdb::Status* error) override {
    db_.background_error_.Leave(db_.Translate(*error));
  }
  void OnFlushCompleted(rocksdb::DB* db,
                        const rocksdb::FlushJobInfo&) override {
    db_.CountBytes(*db);
  }
  void OnCompactionCompleted(rocksdb::DB* db,
                             const rocksdb::CompactionJobInfo&) override {
    db_.CountBytes(*db);
  }

 private:
  RowsDb& db_;
};

// Rows of history and index end with a place; compactions leave out old ones.
// While the store is tidied up they also forget the values that the oldest
// revision replaced: all that it deleted would stay until another is compacted.
class RowsDb::DropOld final : public rocksdb::CompactionFilter {
 public:
  const char* Name() const override { return "JacoDropOld"; }

  bool Filter(int, const rocksdb::Slice& key, const rocksdb::Slice& value,
              std::string* new_value, bool* changed) const override {
    constexpr size_t kPlaceBytes = 12;
    if (key.size() < kPlaceBytes) return false;
    const std::optional<Place> place =
        DecodePlace(ViewOf(key).substr(key.size() - kPlaceBytes));
    const Revision oldest = oldest_.load(std::memory_order_relaxed);
    if (place->revision == oldest && forgets_values_ && !value.empty()) {
      const std::optional<Undo> undo = DecodeUndo(ViewOf(value));
      *changed = undo.has_value();
      if (*changed) AppendUndo(undo->key, std::nullopt, new_value);
    }
    return place->revision < oldest;
  }

  void SetOldest(Revision revision) { oldest_ = revision; }
  void ForgetValues(bool forget) { forgets_values_ = forget; }

 private:
  std::atomic<bool> forgets_values_ = false;
  std::atomic<Revision> oldest_ = 0;
};

RowsDb::RowsDb(env::FileSystem& fs, std::string directory,
               const RowsDbOptions& options)
    : directory_(std::move(directory)),
      threads_(options.threads),
      env_(fs, options.threads),
      drop_old_(std::make_unique<DropOld>()) {}

RowsDb::~RowsDb() {
  if (db_ == nullptr) return;
  for (rocksdb::ColumnFamilyHandle* handle : handles_) {
    if (handle != nullptr) {
      db_->DestroyColumnFamilyHandle(handle).PermitUncheckedError();
    }
  }
}

absl::StatusOr<std::unique_ptr<RowsDb>> RowsDb::Open(
    env::FileSystem& fs, const std::string& directory,
    const RowsDbOptions& options) {
  absl::Status status = storage::MakeDirectory(fs, directory);
  if (!status.ok()) return status;
  auto db = absl::WrapUnique(new RowsDb(fs, directory, options));
  status = db->OpenFamilies(options.cache_bytes);
  if (!status.ok()) return status;
  return db;
}

absl::Status RowsDb::OpenFamilies(size_t cache_bytes) {
  rocksdb::Options options = MakeOptions(env_.get(), threads_);
  options.listeners.push_back(std::make_shared<Listener>(*this));
  const auto tables = storage::RepeatableTableOptions(cache_bytes);
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  for (int i = 0; i < kFamilies; ++i) {
    const auto family = static_cast<Family>(i);
    rocksdb::ColumnFamilyOptions of_family(options);
    SetTables(tables, family, of_family);
    if (family == Family::kHistory || family == Family::kIndex) {
      of_family.compaction_filter = drop_old_.get();
    }
    if (family == Family::kIndex) {
      of_family.target_file_size_base = kIndexFileBytes;
    }
    if (family == Family::kLatest) {
      // Files with many deletions are compacted, or their space would not come
      // back before much else is written.
      of_family.table_properties_collector_factories.push_back(
          rocksdb::NewCompactOnDeletionCollectorFactory(kDeletionWindow,
                                                        kManyDeletions));
    }
    families.emplace_back(kNames[i], of_family);
  }
  rocksdb::DB* db = nullptr;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  const rocksdb::Status status =
      rocksdb::DB::Open(options, directory_, families, &handles, &db);
  db_.reset(db);
  std::copy(handles.begin(), handles.end(), handles_.begin());
  if (status.ok()) CountBytes(*db_);
  return Finish(status);
}

absl::StatusOr<std::optional<std::string>> RowsDb::ReadMeta(
    const std::string& key) {
  std::string value;
  const rocksdb::Status status =
      db_->Get(rocksdb::ReadOptions(), handle(Family::kMeta), key, &value);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return Translate(status);
  return value;
}

absl::StatusOr<Header> RowsDb::ReadHeader() {
  const auto header = ReadMeta(kHeaderKey);
  if (!header.ok()) return header.status();
  if (header->has_value()) return DecodeHeader(**header, directory_);
  const auto import = ReadMeta(kImportKey);
  if (!import.ok()) return import.status();
  if (!import->has_value()) return Header();
  return absl::FailedPreconditionError(
      absl::StrCat(directory_, ": this import has not come to its end"));
}

absl::StatusOr<std::map<std::string, std::string>> RowsDb::ReadNotes() {
  std::map<std::string, std::string> notes;
  const auto meta = Iterate(Family::kMeta);
  for (meta->Seek(kNotePrefix); meta->Valid(); meta->Next()) {
    absl::string_view name = meta->key();
    if (!absl::ConsumePrefix(&name, kNotePrefix)) {
      return Damage("there are rows that are none of ours");
    }
    notes.emplace_hint(notes.end(), name, meta->value());
  }
  const absl::Status status = StatusOf(*meta);
  if (!status.ok()) return status;
  return notes;
}

absl::StatusOr<std::optional<Row>> RowsDb::Get(absl::string_view key) {
  rocksdb::PinnableSlice value;
  const rocksdb::Status status = db_->Get(
      rocksdb::ReadOptions(), handle(Family::kLatest), SliceOf(key), &value);
  return ReadRow(status, value);
}

bool RowsDb::GetCached(absl::string_view key, std::optional<Row>* row) {
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kBlockCacheTier;
  rocksdb::PinnableSlice value;
  const rocksdb::Status status =
      db_->Get(options, handle(Family::kLatest), SliceOf(key), &value);
  if (status.IsNotFound()) return true;
  // A key that may be in a block that is not cached can come as an empty value,
  // which is no row.
  return status.ok() && DecodeRow(ViewOf(value), &row->emplace());
}

absl::StatusOr<std::optional<Row>> RowsDb::ReadRow(
    const rocksdb::Status& status, const rocksdb::Slice& value) {
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return Translate(status);
  std::optional<Row> row = Row();
  if (!DecodeRow(ViewOf(value), &*row)) return Damage("a row cannot be read");
  return row;
}

absl::StatusOr<std::vector<std::optional<Row>>> RowsDb::GetAll(
    absl::Span<const absl::string_view> keys) {
  std::vector<rocksdb::Slice> slices;
  for (const absl::string_view key : keys) slices.push_back(SliceOf(key));
  std::vector<rocksdb::PinnableSlice> values(keys.size());
  std::vector<rocksdb::Status> statuses(keys.size());
  db_->MultiGet(rocksdb::ReadOptions(), handle(Family::kLatest), keys.size(),
                slices.data(), values.data(), statuses.data());
  std::vector<std::optional<Row>> rows;
  for (size_t i = 0; i < keys.size(); ++i) {
    auto row = ReadRow(statuses[i], values[i]);
    if (!row.ok()) return row.status();
    rows.push_back(*std::move(row));
  }
  return rows;
}

absl::StatusOr<std::optional<Row>> RowsDb::GetBefore(Place place) {
  std::string key;
  AppendPlace(place, &key);
  rocksdb::PinnableSlice value;
  const rocksdb::Status status =
      db_->Get(rocksdb::ReadOptions(), handle(Family::kHistory), key, &value);
  if (!status.ok() && !status.IsNotFound()) return Translate(status);
  std::optional<Undo> undo;
  if (status.ok()) undo = DecodeUndo(ViewOf(value));
  if (!undo.has_value()) {
    return Damage(absl::StrCat("history lacks revision ", place.revision));
  }
  return std::move(undo->before);
}

std::unique_ptr<RowsIterator> RowsDb::Iterate(
    Family family, std::optional<std::string> end,
    const rocksdb::Snapshot* snapshot) {
  return std::make_unique<RowsIterator>(*db_, handle(family), std::move(end),
                                        snapshot);
}

absl::Status RowsDb::Damage(absl::string_view message) const {
  return storage::DamageError(
      absl::StrCat("key store ", directory_, ": ", message));
}

absl::Status RowsDb::Translate(const rocksdb::Status& status) const {
  return storage::FromRocksDb(status, absl::StrCat("key store ", directory_));
}

absl::Status RowsDb::StatusOf(const RowsIterator& iterator) const {
  return Translate(iterator.status());
}

absl::Status RowsDb::Finish(const rocksdb::Status& status) {
  env_.RunScheduled();
  absl::Status result = background_error_.Take();
  result.Update(Translate(status));
  return result;
}

absl::Status RowsDb::Write(rocksdb::WriteBatch& batch) {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  const rocksdb::Status status = db_->Write(options, &batch);
  batch.Clear();
  return Finish(status);
}

absl::Status RowsDb::Flush() {
  rocksdb::FlushOptions options;
  options.wait = threads_ == RocksDbThreads::kSystem;
  options.allow_write_stall = true;
  const std::vector<rocksdb::ColumnFamilyHandle*> families(handles_.begin(),
                                                           handles_.end());
  const absl::Status status = Finish(db_->Flush(options, families));
  if (!status.ok()) return status;
  for (rocksdb::ColumnFamilyHandle* family : families) {
    uint64_t memtables = 0;
    if (!db_->GetIntProperty(family,
                             rocksdb::DB::Properties::kNumImmutableMemTable,
                             &memtables) ||
        memtables != 0) {
      return absl::InternalError(
          absl::StrCat("key store ", directory_, ": not flushed"));
    }
  }
  return absl::OkStatus();
}

absl::Status RowsDb::Drop(Revision revision) {
  drop_old_->SetOldest(revision);
  std::string end;
  AppendPlace({revision, 0}, &end);
  const rocksdb::Slice end_slice(end);
  const absl::Status status = Finish(rocksdb::DeleteFilesInRange(
      db_.get(), handle(Family::kHistory), nullptr, &end_slice,
      /*include_end=*/false));
  CountBytes(*db_);
  return status.ok() ? ThinOutIndex(revision) : status;
}

void RowsDb::CountBytes(rocksdb::DB& db) {
  uint64_t bytes = 0;
  if (db.GetAggregatedIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize,
                                  &bytes)) {
    bytes_ = bytes;
  }
}

absl::Status RowsDb::TidyUp() {
  absl::Status status;
  drop_old_->ForgetValues(true);
  for (const Family family :
       {Family::kLatest, Family::kHistory, Family::kIndex}) {
    if (status.ok()) status = Rewrite(family);
  }
  drop_old_->ForgetValues(false);
  CountBytes(*db_);
  return status;
}

absl::Status RowsDb::Rewrite(Family family) {
  rocksdb::ColumnFamilyMetaData files;
  db_->GetColumnFamilyMetaData(handle(family), &files);
  if (files.size == 0 || files.size > kRewriteBytesMax) return absl::OkStatus();
  std::vector<std::string> names;
  for (const rocksdb::LevelMetaData& level : files.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      names.push_back(file.relative_filename);
    }
  }
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;
  options.output_file_size_limit =
      family == Family::kIndex ? kIndexFileBytes : kFileBytes;
  const rocksdb::Status status = db_->CompactFiles(
      options, handle(family), names, files.levels.back().level);
  // Another compaction is at it.
  return Finish(status.IsAborted() ? rocksdb::Status::OK() : status);
}

// Compactions that writes cause pass by keys that are written no more. So one
// file of the last level is rewritten at a time, in the order of keys.
absl::Status RowsDb::ThinOutIndex(Revision revision) {
  if (!thin_from_.has_value()) {
    if (revision - thinned_for_ < kThinEvery) return absl::OkStatus();
    thinned_for_ = revision;
    thin_from_ = "";
  }
  rocksdb::ColumnFamilyMetaData index;
  db_->GetColumnFamilyMetaData(handle(Family::kIndex), &index);
  const rocksdb::LevelMetaData& last = index.levels.back();
  const rocksdb::SstFileMetaData* next = nullptr;
  for (const rocksdb::SstFileMetaData& file : last.files) {
    if (file.smallestkey < *thin_from_ || file.being_compacted) continue;
    if (next == nullptr || file.smallestkey < next->smallestkey) next = &file;
  }
  if (next == nullptr) {
    thin_from_ = std::nullopt;
    return absl::OkStatus();
  }
  thin_from_ = next->largestkey;
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;
  options.output_file_size_limit = kIndexFileBytes;
  const rocksdb::Status status = db_->CompactFiles(
      options, handle(Family::kIndex), {next->relative_filename}, last.level);
  // Another compaction has the file, or has replaced it.
  const bool taken = status.IsAborted() || status.IsInvalidArgument();
  return Finish(taken ? rocksdb::Status::OK() : status);
}

}  // namespace jaco::kv
