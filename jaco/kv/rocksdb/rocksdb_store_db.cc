// Durability: there is no write-ahead log. A write is durable once the
// memtables of all column families have been flushed to table files, which
// `atomic_flush` does atomically. The files that rocksdb_store_writer.cc builds
// are also ingested atomically.

#include "jaco/kv/rocksdb/rocksdb_store_db.h"

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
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
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/memory/memory.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/base/rare.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/rocksdb/drop_old_filter.h"
#include "jaco/kv/rocksdb/key_index.h"
#include "jaco/kv/rocksdb/obsolete_rows.h"
#include "jaco/kv/rocksdb/pausing_limiter.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"
#include "jaco/kv/rocksdb/rocksdb_store_slice.h"
#include "jaco/kv/rocksdb/separate_values.h"
#include "jaco/kv/rocksdb/write_pace.h"
#include "jaco/kv/store/store.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/rocksdb_env.h"
#include "jaco/storage/rocksdb_options.h"
#include "jaco/storage/rocksdb_status.h"

namespace jaco::kv {
namespace {

using storage::RocksDbThreads;

constexpr const char* kNames[kStoredFamilies] = {"default", "latest", "history",
                                                 "index", "values"};

constexpr int kOpenFilesMax = 512;
constexpr double kBloomBits = 10;
// The size of a sliding window, in rows. RocksDB compacts a file if half of the
// rows in any such window are deletions.
constexpr size_t kDeletionWindow = size_t{2} * kManyDeletions;

// These settings apply when RocksDB runs its own background threads.
constexpr int kBackgroundJobs = 2;
// The numbers of level 0 files at which RocksDB starts a compaction, slows
// writes and stops writes. They are high, because each compaction of level 0
// rewrites all of the next level.
constexpr int kLevel0Files = 8;
constexpr int kLevel0Slowdown = 20;
constexpr int kLevel0Stop = 36;

rocksdb::Options MakeOptions(rocksdb::Env* env, RocksDbThreads threads,
                             const KvDatabaseSizes& sizes) {
  rocksdb::Options options = storage::RepeatableOptions(env);
  options.create_missing_column_families = true;
  options.atomic_flush = true;
  options.max_open_files = kOpenFilesMax;
  options.level_compaction_dynamic_level_bytes = true;
  options.target_file_size_base = sizes.file_bytes;
  options.max_bytes_for_level_base = sizes.level_bytes;
  if (threads == RocksDbThreads::kSystem) {
    options.max_background_jobs = kBackgroundJobs;
    options.level0_file_num_compaction_trigger = kLevel0Files;
    options.rate_limiter =
        std::make_shared<PausingLimiter>(env, WritePace({.is_awaited = true}));
    // The writer works without a pause until this buffer is full.
    options.writable_file_max_buffer_size = PausingLimiter::kBurstBytes;
    // GetCached runs on the event loop, so it must not block.
    options.avoid_unnecessary_blocking_io = true;
    options.level0_slowdown_writes_trigger = kLevel0Slowdown;
    options.level0_stop_writes_trigger = kLevel0Stop;
  } else {
    // With the frozen clock, RocksDB would find every file too old, and merge
    // all levels after each flush.
    options.ttl = 0;
  }
  return options;
}

// Sets the table options. Only Family::kLatest gets a Bloom filter, because
// only its lookups may be for missing keys.
void SetTables(rocksdb::BlockBasedTableOptions tables, Family family,
               rocksdb::ColumnFamilyOptions& options) {
  // Keep index and filter blocks in the block cache, which bounds their memory.
  tables.cache_index_and_filter_blocks = true;
  if (family == Family::kLatest) {
    tables.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kBloomBits));
  }
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(tables));
}

}  // namespace

rocksdb::ReadOptions ReadAt::Options() const {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot;
  options.fill_cache = fills_cache;
  return options;
}

// Records errors of background flushes and compactions, which no caller would
// see otherwise, and keeps the size up to date.
class KvDatabase::Listener final : public rocksdb::EventListener {
 public:
  explicit Listener(KvDatabase& db) : db_(db) {}
  void OnBackgroundError(rocksdb::BackgroundErrorReason,
                         rocksdb::Status* error) override {
    db_.background_error_.Leave(db_.Translate(*error));
  }
  void OnFlushCompleted(rocksdb::DB* db,
                        const rocksdb::FlushJobInfo&) override {
    db_.CountBytes(*db);
  }
  void OnCompactionCompleted(rocksdb::DB* db,
                             const rocksdb::CompactionJobInfo& job) override {
    if (job.base_input_level > 0 && job.base_input_level < job.output_level) {
      JACO_RARE("store: a compaction merges two levels below level 0");
    }
    db_.CountBytes(*db);
  }

 private:
  KvDatabase& db_;
};

KvDatabase::KvDatabase(env::FileSystem& fs, std::string directory,
                       const KvDatabaseOptions& options)
    : fs_(fs),
      directory_(std::move(directory)),
      threads_(options.threads),
      sizes_(options.sizes),
      env_(fs, options.threads),
      drop_old_(std::make_unique<DropOld>()),
      obsolete_rows_(std::make_shared<ObsoleteRows>()) {}

KvDatabase::~KvDatabase() {
  if (db_ == nullptr) return;
  // The listener uses the handles.
  if (threads_ == RocksDbThreads::kSystem)
    rocksdb::CancelAllBackgroundWork(db_.get(), /*wait=*/true);
  is_open_ = false;
  for (rocksdb::ColumnFamilyHandle* handle : Handles())
    db_->DestroyColumnFamilyHandle(handle).PermitUncheckedError();
}

std::vector<rocksdb::ColumnFamilyHandle*> KvDatabase::Handles() const {
  std::vector<rocksdb::ColumnFamilyHandle*> handles(handles_.begin(),
                                                    handles_.end());
  std::erase(handles, nullptr);
  return handles;
}

absl::StatusOr<std::unique_ptr<KvDatabase>> KvDatabase::Open(
    env::FileSystem& fs, const std::string& directory,
    const KvDatabaseOptions& options) {
  absl::Status status = storage::MakeDirectory(fs, directory);
  if (!status.ok()) return status;
  auto db = absl::WrapUnique(new KvDatabase(fs, directory, options));
  status = db->CheckCurrentFile(fs);
  if (!status.ok()) return status;
  db->compactions_are_paused_ = !db->HasRoomFor(db->LargestCompactionBytes());
  status = db->OpenFamilies(options.cache_bytes, /*read_only=*/false);
  if (status.ok() && db->compactions_are_paused_)
    status = db->FitCompactionsToDisk();
  if (!status.ok()) return status;
  return db;
}

absl::Status KvDatabase::OpenFamilies(size_t cache_bytes, bool read_only) {
  rocksdb::Options options = MakeOptions(env_.get(), threads_, sizes_);
  options.create_if_missing = !read_only;
  rate_limiter_ = options.rate_limiter;
  options.listeners.push_back(std::make_shared<Listener>(*this));
  auto tables = storage::RepeatableTableOptions(cache_bytes);
  tables.block_size = sizes_.block_bytes;
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  families.reserve(kStoredFamilies);
  for (int i = 0; i < kStoredFamilies; ++i) {
    const auto family = static_cast<Family>(i);
    rocksdb::ColumnFamilyOptions of_family(options);
    SetTables(tables, family, of_family);
    if (family == Family::kHistory || family == Family::kIndex) {
      of_family.compaction_filter = drop_old_.get();
    }
    if (family == Family::kLatest || family == Family::kIndex) {
      of_family.disable_auto_compactions = compactions_are_paused_;
    }
    if (family == Family::kIndex) {
      of_family.target_file_size_base = sizes_.index_file_bytes;
    }
    if (family == Family::kLatest || family == Family::kValues) {
      of_family.compaction_filter_factory = obsolete_rows_;
      // A filter would otherwise make RocksDB rewrite all files every month.
      of_family.periodic_compaction_seconds = 0;
    }
    if (family == Family::kLatest) {
      // Compact files with many deletions. Otherwise their space is not
      // reclaimed until much more has been written.
      of_family.table_properties_collector_factories.push_back(
          rocksdb::NewCompactOnDeletionCollectorFactory(kDeletionWindow,
                                                        kManyDeletions));
    }
    families.emplace_back(kNames[i], of_family);
  }
  rocksdb::DB* db = nullptr;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  value_options_ =
      std::make_unique<rocksdb::ColumnFamilyOptions>(families.back().options);
  // Opening must not create Family::kValues, which older releases refuse.
  const std::vector usual(families.begin(), families.begin() + kFamilies);
  rocksdb::Status status =
      read_only ? rocksdb::DB::OpenForReadOnly(options, directory_, usual,
                                               &handles, &db)
                : rocksdb::DB::Open(options, directory_, usual, &handles, &db);
  if (!read_only && status.IsInvalidArgument() &&
      absl::StrContains(status.ToString(), "not opened: values")) {
    status = rocksdb::DB::Open(options, directory_, families, &handles, &db);
  }
  db_.reset(db);
  std::copy(handles.begin(), handles.end(), handles_.begin());
  // In a read-only open, InvalidArgument means that the manifest ends before it
  // has listed all column families, which is corruption.
  if (read_only && status.IsInvalidArgument()) return Damage(status.ToString());
  is_open_ = status.ok();
  if (status.ok()) CountBytes(*db_);
  return Finish(status);
}

absl::Status KvDatabase::CreateValues() {
  JACO_CHECK(!has_values());
  constexpr auto kNumber = static_cast<size_t>(Family::kValues);
  rocksdb::ColumnFamilyHandle* created = nullptr;
  const rocksdb::Status status =
      db_->CreateColumnFamily(*value_options_, kNames[kNumber], &created);
  handles_[kNumber] = created;
  return Finish(status);
}

absl::StatusOr<std::optional<std::string>> KvDatabase::ReadMeta(
    const std::string& key) {
  std::string value;
  const rocksdb::Status status =
      db_->Get(rocksdb::ReadOptions(), handle(Family::kMeta), key, &value);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return Translate(status);
  return value;
}

absl::StatusOr<Header> KvDatabase::ReadHeader() {
  const auto header = ReadMeta(kHeaderKey);
  if (!header.ok()) return header.status();
  if (header->has_value()) return DecodeHeader(**header, directory_);
  const auto import = ReadMeta(kImportKey);
  if (!import.ok()) return import.status();
  if (!import->has_value()) return Header();
  return absl::FailedPreconditionError(
      absl::StrCat(directory_, ": the import is incomplete"));
}

absl::Status KvDatabase::ReadAllMetadata(Store::VisitMetadata visit) {
  const auto meta = Iterate(Family::kMeta);
  for (meta->Seek(kMetadataPrefix); meta->Valid(); meta->Next()) {
    absl::string_view name = meta->key();
    if (!absl::ConsumePrefix(&name, kMetadataPrefix)) {
      return Damage("it contains rows that jaco did not write");
    }
    if (!visit(name, meta->value())) break;
  }
  return StatusOf(*meta);
}

absl::StatusOr<std::optional<Row>> KvDatabase::Get(absl::string_view key) {
  return WithValue(key, GetStored(key));
}

absl::StatusOr<std::optional<Row>> KvDatabase::WithValue(
    absl::string_view key, absl::StatusOr<std::optional<Row>> stored) {
  if (!stored.ok() || !HasReference(*stored)) return stored;
  const absl::Status status =
      ValueReader(*this).Load(key, **stored, ValueReader::Caching::kFills);
  if (!status.ok()) return status;
  return stored;
}

absl::StatusOr<std::optional<Row>> KvDatabase::GetStored(absl::string_view key,
                                                         ReadAt at) {
  rocksdb::PinnableSlice value;
  const rocksdb::Status status =
      db_->Get(at.Options(), handle(Family::kLatest), SliceOf(key), &value);
  return ReadRow(status, value);
}

bool KvDatabase::GetCached(absl::string_view key, std::optional<Row>* row) {
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kBlockCacheTier;
  rocksdb::PinnableSlice value;
  const rocksdb::Status status =
      db_->Get(options, handle(Family::kLatest), SliceOf(key), &value);
  if (status.IsNotFound()) return true;
  // If the key may be in an uncached block, RocksDB can return an empty value,
  // which does not decode as a row.
  return status.ok() && DecodeStoredRow(ViewOf(value), &row->emplace()) &&
         ValueReader(*this)
             .Load(key, **row, ValueReader::Caching::kReadsNoFile)
             .ok();
}

absl::StatusOr<std::optional<Row>> KvDatabase::ReadRow(
    const rocksdb::Status& status, const rocksdb::Slice& value) const {
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return Translate(status);
  std::optional<Row> row = Row();
  if (!DecodeStoredRow(ViewOf(value), &*row))
    return Damage("a row cannot be read");
  return row;
}

absl::StatusOr<std::vector<std::optional<Row>>> KvDatabase::GetAll(
    absl::Span<const absl::string_view> keys) {
  std::vector<rocksdb::Slice> slices;
  slices.reserve(keys.size());
  for (const absl::string_view key : keys) slices.push_back(SliceOf(key));
  std::vector<rocksdb::PinnableSlice> values(keys.size());
  std::vector<rocksdb::Status> statuses(keys.size());
  db_->MultiGet(rocksdb::ReadOptions(), handle(Family::kLatest), keys.size(),
                slices.data(), values.data(), statuses.data());
  std::vector<std::optional<Row>> rows;
  rows.reserve(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    auto row = WithValue(keys[i], ReadRow(statuses[i], values[i]));
    if (!row.ok()) return row.status();
    rows.push_back(*std::move(row));
  }
  return rows;
}

absl::StatusOr<std::optional<Row>> KvDatabase::GetBefore(Place place,
                                                         ReadAt at) {
  std::string key;
  AppendPlace(place, &key);
  rocksdb::PinnableSlice value;
  const rocksdb::Status status =
      db_->Get(at.Options(), handle(Family::kHistory), key, &value);
  if (!status.ok() && !status.IsNotFound()) return Translate(status);
  std::optional<Undo> undo;
  if (status.ok()) undo = DecodeStoredUndo(ViewOf(value));
  if (!undo.has_value()) {
    return Damage(absl::StrCat("history lacks revision ", place.revision));
  }
  return std::move(undo->before);
}

std::unique_ptr<FamilyIterator> KvDatabase::Iterate(
    Family family, std::optional<std::string> end,
    const rocksdb::Snapshot* snapshot, IteratorUse use) {
  return std::make_unique<FamilyIterator>(*db_, handle(family), std::move(end),
                                          snapshot, use);
}

absl::Status KvDatabase::Damage(absl::string_view message) const {
  return storage::DamageError(
      absl::StrCat("key store ", directory_, ": ", message));
}

absl::Status KvDatabase::Translate(const rocksdb::Status& status) const {
  if (status.ok()) return absl::OkStatus();
  return storage::FromRocksDb(status, absl::StrCat("key store ", directory_));
}

absl::Status KvDatabase::StatusOf(const FamilyIterator& iterator) const {
  return Translate(iterator.status());
}

absl::Status KvDatabase::Finish(const rocksdb::Status& status) {
  env_.RunScheduled();
  absl::Status result = background_error_.Take();
  result.Update(Translate(status));
  return result;
}

absl::Status KvDatabase::Write(rocksdb::WriteBatch& batch) {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  const rocksdb::Status status = db_->Write(options, &batch);
  batch.Clear();
  return Finish(status);
}

absl::Status KvDatabase::Flush() {
  rocksdb::FlushOptions options;
  options.wait = threads_ == RocksDbThreads::kSystem;
  options.allow_write_stall = true;
  const std::vector<rocksdb::ColumnFamilyHandle*> families = Handles();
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

}  // namespace jaco::kv
