#include "jaco/kv/rocksdb/rocksdb_store.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/memory/memory.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/base/rare.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/rocksdb/file_transfer.h"
#include "jaco/kv/rocksdb/metadata_digest.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_export.h"
#include "jaco/kv/rocksdb/rocksdb_store_flush.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_layer.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

absl::StatusOr<std::unique_ptr<RocksDbStore>> RocksDbStore::Open(
    env::FileSystem& fs, const std::string& directory,
    const RocksDbStoreOptions& options) {
  auto db = KvDatabase::Open(fs, directory, options.db);
  if (!db.ok()) return db.status();
  const absl::StatusOr<Header> header = (*db)->ReadHeader();
  if (!header.ok()) return header.status();
  auto rows =
      absl::WrapUnique(new RocksDbStore(options, *std::move(db), *header));
  const absl::Status read = rows->db_->ReadAllMetadata(
      [&](absl::string_view name, absl::string_view value) {
        rows->EditNote({std::string(name), std::string(value)});
        return true;
      });
  if (!read.ok()) return read;
  absl::Status verified = rows->VerifyNotes();
  if (verified.ok()) verified = rows->ReadValueUsage();
  if (!verified.ok()) return verified;
  rows->db_->CountCompactedHistory(header->compacted);
  return rows;
}

absl::Status RocksDbStore::VerifyNotes() {
  const auto stored = db_->ReadMeta(kMetadataDigestKey);
  if (!stored.ok()) return stored.status();
  if (metadata_digest_.Compare(stored->value_or(""), header_) ==
      MetadataDigest::Comparison::kDifferent) {
    return db_->Damage("leases and metadata do not match their digest");
  }
  return absl::OkStatus();
}

absl::Status RocksDbStore::ReadValueUsage() {
  if (!db_->has_values()) return absl::OkStatus();
  const auto stored = db_->ReadMeta(kValueUsageKey);
  if (!stored.ok() || !stored->has_value()) return stored.status();
  std::optional<ValueUsage> usage = ValueUsage::Decode(**stored);
  if (!usage.has_value()) return db_->Damage("its sizes cannot be read");
  value_usage_ = *std::move(usage);
  return absl::OkStatus();
}

RocksDbStore::RocksDbStore(const RocksDbStoreOptions& options,
                           std::shared_ptr<KvDatabase> db, const Header& header)
    : options_(options), db_(std::move(db)), header_(header), stored_(header) {
  // The index reads every row anyway. In a larger store, its first rows are no
  // more likely to be needed than the others.
  const uint64_t latest = db_->LatestBytes();
  if (latest >= db_->sizes().preload_bytes && latest <= cache_.bytes_max()) {
    index_.FillWhileLoading(&cache_);
  }
}

RocksDbStore::~RocksDbStore() = default;

const std::optional<Row>* RocksDbStore::FindInMemory(
    const HashedKey& key) const {
  if (const std::optional<Row>* row = cache_.Find(key)) return row;
  for (const MemoryLayer* layer : Layers()) {
    if (layer == nullptr) continue;
    const MemoryLayer::Entry* entry = layer->Find(key);
    if (entry != nullptr) return &entry->now;
  }
  const auto expected = expected_.find(key.text);
  return expected == expected_.end() ? nullptr : &expected->second;
}

absl::StatusOr<std::optional<Row>> RocksDbStore::Get(absl::string_view key) {
  const std::optional<Row>* row = FindInMemory(HashedKey(key));
  if (row != nullptr) return *row;
  absl::StatusOr<std::optional<Row>> read = db_->Get(key);
  if (read.ok()) {
    if (absl::Status s = CheckLookup(key, *read); !s.ok()) return s;
    cache_.Set(HashedKey(key), *read, /*is_wanted=*/true);
  }
  cache_.Trim();
  return read;
}

// Keeps a prefetched row in memory, because it is about to be read.
void RocksDbStore::Keep(absl::string_view key, std::optional<Row> row) {
  cache_.Set(HashedKey(key), row, /*is_wanted=*/true);
  expected_[key] = std::move(row);
}

// Loads the entries for `keys` into the CPU cache, from both the row cache and
// the active layer, because a write needs both. Returns the hashed keys.
std::vector<HashedKey> RocksDbStore::Prefetch(
    absl::Span<const absl::string_view> keys) const {
  std::vector<HashedKey> hashed(keys.begin(), keys.end());
  active_->Prefetch(hashed);
  cache_.Prefetch(hashed);
  return hashed;
}

std::vector<absl::string_view> RocksDbStore::FindMissing(
    std::vector<HashedKey> left) {
  expected_.clear();
  cache_.Trim();
  std::erase_if(left, [this](const HashedKey& key) {
    return cache_.Find(key) != nullptr;
  });
  for (const MemoryLayer* layer : Layers()) {
    if (layer == nullptr) continue;
    if (layer != active_.get()) layer->Prefetch(left);
    std::erase_if(left, [layer](const HashedKey& key) {
      return layer->Find(key) != nullptr;
    });
  }
  std::vector<absl::string_view> missing;
  missing.reserve(left.size());
  for (const HashedKey& key : left) missing.push_back(key.text);
  return missing;
}

bool RocksDbStore::HasInMemory(absl::Span<const absl::string_view> keys,
                               size_t bytes_max) {
  size_t bytes = 0;
  const auto fits = [&](const std::optional<Row>& row) {
    bytes += ValueBytes(row);
    return bytes <= bytes_max;
  };
  const std::vector<HashedKey> hashed = Prefetch(keys);
  for (const absl::string_view key : FindMissing(hashed)) {
    std::optional<Row> row;
    if (!db_->GetCached(key, &row) || !fits(row) || !CheckLookup(key, row).ok())
      return false;
    Keep(key, std::move(row));
  }
  bytes = 0;
  return std::all_of(hashed.begin(), hashed.end(), [&](const HashedKey& key) {
    return fits(*FindInMemory(key));
  });
}

absl::Status RocksDbStore::Expect(absl::Span<const absl::string_view> keys) {
  constexpr size_t kKeysAtOnce = 32;
  constexpr size_t kBytesMax = size_t{16} << 20;
  std::vector<HashedKey> hashed = Prefetch(keys);
  // A transaction calls `Expect` again, which must not discard the rows that
  // were prefetched for its ApplyBatch.
  if (std::all_of(hashed.begin(), hashed.end(), [this](const HashedKey& key) {
        return FindInMemory(key) != nullptr;
      })) {
    return absl::OkStatus();
  }
  std::vector<absl::string_view> missing = FindMissing(std::move(hashed));
  std::sort(missing.begin(), missing.end());
  missing.erase(std::unique(missing.begin(), missing.end()), missing.end());
  size_t bytes = 0;
  for (size_t at = 0; at < missing.size() && bytes < kBytesMax;
       at += kKeysAtOnce) {
    const auto some = absl::MakeConstSpan(missing).subspan(at, kKeysAtOnce);
    auto rows = db_->GetAll(some);
    if (!rows.ok()) return rows.status();
    for (size_t i = 0; i < some.size(); ++i) {
      if (absl::Status s = CheckLookup(some[i], (*rows)[i]); !s.ok()) return s;
      bytes += ValueBytes((*rows)[i]);
      Keep(some[i], std::move((*rows)[i]));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> RocksDbStore::LoadIndex(int64_t keys_max) {
  if (!index_.is_loading()) return true;
  // There is no digest if `Machine` has never written to the store.
  std::optional<ContentDigest> content;
  const auto note = metadata_.find(std::string(kContentMetadataName));
  if (note != metadata_.end()) {
    content = ContentDigest::Decode(
        note->second.substr(0, ContentDigest::kEncodedBytes));
  }
  const absl::Status status = index_.Load(View(), header_, content, keys_max);
  if (!status.ok()) return status;
  return index_.is_ready();
}

absl::Status RocksDbStore::ScanMetadata(absl::string_view prefix,
                                        VisitMetadata visit) {
  for (auto note = metadata_.lower_bound(std::string(prefix));
       note != metadata_.end(); ++note) {
    if (!absl::StartsWith(note->first, prefix)) break;
    if (!bulk_.contains(note->first)) {
      if (!visit(note->first, note->second)) break;
      continue;
    }
    const absl::StatusOr<std::string> value = ReadBulkNote(note->first);
    if (!value.ok() || !visit(note->first, *value)) return value.status();
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> RocksDbStore::ReadBulkNote(
    const std::string& name) const {
  for (const MemoryLayer* layer : Layers()) {
    if (layer == nullptr) continue;
    const auto note = layer->notes().find(name);
    if (note != layer->notes().end()) return note->second.value();
  }
  auto value = db_->ReadMeta(kMetadataPrefix + name);
  if (!value.ok()) return value.status();
  if (!value->has_value() ||
      MetadataDigest::HashOf(name, **value) != bulk_.at(name).hash) {
    return db_->Damage("a metadata record does not match its digest");
  }
  return **std::move(value);
}

absl::Status RocksDbStore::Write(Batch batch) {
  JACO_CHECK(HasRoom() || batch.in_group ||
             (batch.changes.empty() && batch.notes.empty()));
  JACO_CHECK(batch.applied >= applied());
  JACO_CHECK(batch.changes.empty() || partial_changes() > 0
                 ? batch.revision == revision()
                 : batch.revision > revision());
  header_.applied = batch.applied;
  header_.revision = batch.revision;
  Place place{batch.revision, partial_changes()};
  for (Change& change : batch.changes) {
    cache_.Set(HashedKey(change.key), change.now,
               /*is_wanted=*/change.before.has_value());
    index_.Apply(batch.revision, change);
    active_->Add(place, std::move(change));
    ++place.order;
  }
  if (!batch.changes.empty()) {
    header_.partial_changes = batch.is_partial ? place.order : 0;
  }
  for (MetadataEdit& edit : batch.notes) {
    EditNote(edit);
    active_->AddMetadata(std::move(edit));
  }
  if (flushing()) UpdateWritePace();
  return absl::OkStatus();
}

void RocksDbStore::EditBulkNote(const MetadataEdit& edit) {
  if (const auto old = bulk_.extract(edit.name)) {
    metadata_.erase(edit.name);
    metadata_digest_.Remove(old.mapped().hash);
    bulk_bytes_ -= old.mapped().bytes;
    has_deleted_bulk_ = true;
  }
  if (!edit.value.has_value()) return;
  metadata_.try_emplace(edit.name);
  metadata_digest_.Add(edit.name, *edit.value);
  bulk_[edit.name] = {MetadataDigest::HashOf(edit.name, *edit.value),
                      edit.value->size()};
  bulk_bytes_ += edit.value->size();
}

void RocksDbStore::EditNote(const MetadataEdit& edit) {
  if (absl::StartsWith(edit.name, kBulkMetadataPrefix)) {
    return EditBulkNote(edit);
  }
  const auto [note, is_new] = metadata_.try_emplace(edit.name);
  if (!is_new) metadata_digest_.Remove(note->first, note->second);
  if (edit.value.has_value()) {
    note->second = *edit.value;
    metadata_digest_.Add(note->first, note->second);
  } else {
    metadata_.erase(note);
  }
}

absl::Status RocksDbStore::Compact(raft::LogIndex applied, Revision revision) {
  JACO_CHECK(applied > header_.applied);
  JACO_CHECK(revision > compacted() && revision <= header_.revision);
  header_.applied = applied;
  header_.compacted = revision;
  index_.Compact(revision);
  active_->Compact(revision);
  if (flushing()) frozen_->Compact(revision);
  return absl::OkStatus();
}

absl::Status RocksDbStore::SkipTo(raft::LogIndex applied, Revision revision) {
  JACO_CHECK(revision > header_.revision);
  header_.revision = revision;
  return Compact(applied, revision);
}

bool RocksDbStore::HasRoom() const {
  return active_->bytes() < options_.waiting_bytes_max;
}

bool RocksDbStore::WantsFlush() const {
  return !flushing() && active_->bytes() >= options_.flush_bytes;
}

RocksDbStore::FlushJob RocksDbStore::BeginFlush() {
  JACO_CHECK(!flushing());
  frozen_ = std::move(active_);
  frozen_header_ = header_;
  active_ = std::make_unique<MemoryLayer>();
  expected_.clear();
  cache_.Trim();
  reclaims_bulk_ = bulk_.empty() && std::exchange(has_deleted_bulk_, false);
  backlog_.is_awaited = reclaims_bulk_;
  UpdateWritePace();
  frozen_value_usage_ = std::make_shared<ValueUsage>(value_usage_);
  const bool creates_values =
      may_separate_values_ && !db_->has_values() &&
      frozen_->largest_value_bytes() >= db_->sizes().separate_value_bytes;
  // The other captures depend on the exports that are left.
  std::vector<std::shared_ptr<StoreExport>> ended = TakeEndedExports();
  return [db = db_, layer = frozen_, header = header_, notes = metadata_digest_,
          usage = frozen_value_usage_, creates_values,
          old = std::move(flushed_), exports = std::move(ended),
          oldest = OldestNeededRevision(), reclaims = reclaims_bulk_,
          defragment = TakeDefragmentStep()]() mutable -> absl::Status {
    old.reset();  // Freeing a layer is slow, so it is done in the job.
    exports.clear();
    absl::Status status =
        creates_values ? db->CreateValues() : absl::OkStatus();
    if (status.ok() && (defragment || db->compactions_are_paused()))
      status = db->FitCompactionsToDisk();
    if (status.ok()) status = WriteLayer(*layer, header, notes, *usage, *db);
    if (status.ok()) status = db->Drop(oldest);
    if (status.ok() && reclaims) status = db->ReclaimMetadata();
    if (status.ok()) status = defragment ? defragment() : MergeSmallFiles(*db);
    if (status.ok()) db->CountCompactedHistory(header.compacted);
    return status;
  };
}

void RocksDbStore::Defragment() {
  JACO_CHECK(!flushing());
  defragment_ = true;
  if (db_->has_values()) value_defragmenter_->Restart();
  const uint64_t bytes = db_->bytes() -
                         std::min(db_->bytes(), db_->value_bytes()) +
                         active_->bytes();
  if (bytes > db_->sizes().rewrite_bytes || !db_->HasRoomFor(bytes))
    defragmenter_->Restart();
}

bool RocksDbStore::HasManyOldValues() const {
  const uint64_t needed =
      value_usage_.latest_bytes() +
      value_usage_.BytesReplacedAfter(OldestNeededRevision() - 1);
  return db_->value_bytes() >=
         needed + std::max(needed, db_->sizes().file_bytes);
}

RocksDbStore::FlushJob RocksDbStore::TakeDefragmentStep() {
  if (defragment_ && !NeedsMoreDefragmentSteps()) {
    defragment_ = false;
    return [db = db_] {
      const absl::Status status = db->Defragment();
      return status.ok() ? MergeSmallFiles(*db) : status;
    };
  }
  if (!defragment_ && value_defragmenter_->is_done()) {
    if (!HasManyOldValues()) return nullptr;
    JACO_RARE("store: old values are dropped without a defragmentation");
    value_defragmenter_->Restart();
  }
  const bool is_for_values = !value_defragmenter_->is_done();
  // Only a defragmentation drops what the oldest revision has replaced.
  const Revision oldest = OldestNeededRevision() - (defragment_ ? 0 : 1);
  // Values must be dropped faster than they are written.
  const uint64_t bytes_max =
      db_->sizes().rewrite_bytes + (is_for_values ? 2 * frozen_->bytes() : 0);
  return [db = db_,
          defragmenter = is_for_values ? value_defragmenter_ : defragmenter_,
          exports = exports_, oldest, bytes_max, merges = !defragment_] {
    std::vector<const rocksdb::Snapshot*> snapshots;
    snapshots.reserve(exports.size());
    for (const auto& one : exports) snapshots.push_back(one->snapshot());
    const absl::Status status =
        defragmenter->Step(*db, bytes_max, oldest, snapshots);
    // A pass that can drop nothing yet is repeated with every flush.
    return status.ok() && merges && defragmenter->is_done()
               ? MergeSmallFiles(*db)
               : status;
  };
}

void RocksDbStore::HurryFlush() {
  JACO_CHECK(flushing());
  backlog_.is_awaited = true;
  UpdateWritePace();
}

void RocksDbStore::UpdateWritePace() {
  backlog_.buffered_bytes =
      active_->bytes() + (flushing() ? frozen_->bytes() : 0);
  db_->SetWritePace(WritePace(backlog_));
}

uint64_t RocksDbStore::bytes() const {
  const uint64_t frozen = frozen_ == nullptr ? 0 : frozen_->bytes();
  const uint64_t all = db_->bytes() + active_->bytes() + frozen;
  if (!has_deleted_bulk_ && !reclaims_bulk_) return all;
  // Leave out deleted bulk records, or an import would count twice against the
  // quota until they are reclaimed.
  const uint64_t bulk = db_->metadata_bytes() + active_->bulk_bytes() +
                        (frozen_ == nullptr ? 0 : frozen_->bulk_bytes());
  return all - std::min(all, bulk) + bulk_bytes_;
}

uint64_t RocksDbStore::garbage_bytes() const {
  uint64_t rows = db_->LatestBytes() + db_->value_bytes();
  uint64_t needed = index_.is_ready()
                        ? index_.live_bytes()
                        : db_->LatestBytes() + value_usage_.latest_bytes();
  needed += value_usage_.BytesReplacedAfter(compacted());
  for (const MemoryLayer* layer : {active_.get(), frozen_.get()}) {
    if (layer == nullptr || !index_.is_ready()) continue;
    rows += layer->bytes() - layer->retained_bytes();
    needed += layer->ReferencedBytes(compacted());
  }
  return rows - std::min(rows, needed) + db_->compacted_history_bytes();
}

std::shared_ptr<StoreExport> RocksDbStore::BeginExport() {
  JACO_CHECK(!flushing() && stored_.partial_changes == 0);
  exports_.push_back(std::make_shared<StoreExport>(db_, stored_));
  return exports_.back();
}

std::shared_ptr<KvSnapshot> RocksDbStore::ExportFiles(env::FileSystem& fs) {
  JACO_CHECK(!flushing() && stored_.partial_changes == 0);
  return SendFiles(fs, *db_, stored_);
}

std::vector<std::shared_ptr<StoreExport>> RocksDbStore::TakeEndedExports() {
  const auto ended = std::partition(
      exports_.begin(), exports_.end(),
      [](const auto& exported) { return exported.use_count() > 1; });
  std::vector<std::shared_ptr<StoreExport>> taken(
      std::make_move_iterator(ended), std::make_move_iterator(exports_.end()));
  exports_.erase(ended, exports_.end());
  return taken;
}

Revision RocksDbStore::OldestNeededRevision() const {
  Revision oldest = compacted();
  for (const auto& exported : exports_) {
    oldest = std::min(oldest, exported->header().compacted);
  }
  return oldest;
}

absl::Status RocksDbStore::EndFlush(absl::Status status) {
  JACO_CHECK(flushing());
  if (!status.ok()) return status;
  flushed_ = std::move(frozen_);
  frozen_ = nullptr;
  stored_ = frozen_header_;
  value_usage_ = std::move(*frozen_value_usage_);
  reclaims_bulk_ = false;
  // Compactions continue at the last pace of this flush.
  backlog_.excess_files = db_->CountExcessFiles();
  db_->SetWritePace(WritePace(backlog_));
  return status;
}

}  // namespace jaco::kv
