#include "jaco/kv/rocksdb/rocksdb_store_export.h"

#include <rocksdb/db.h>
#include <rocksdb/snapshot.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/memory/memory.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/base/endian.h"
#include "jaco/base/rare.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/rocksdb/export_verifier.h"
#include "jaco/kv/rocksdb/rocksdb_store_chunk.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"
#include "jaco/kv/rocksdb/rocksdb_store_writer.h"
#include "jaco/kv/rocksdb/separate_values.h"

namespace jaco::kv {
namespace {

// An import saves its progress each time it has received this many bytes. After
// a restart, it resumes from the last save.
constexpr size_t kSaveEvery = size_t{64} << 20;

// Returns true if the row belongs in an export. Compacted history is left out,
// because its presence depends on which files RocksDB has compacted.
bool IsOfUse(Family family, absl::string_view key, const Header& header) {
  if (family == Family::kMeta)
    return key != kHeaderKey && key != kValueUsageKey;
  if (family != Family::kIndex || header.compacted == 0) return true;
  std::string name;
  Place place;
  return !DecodeIndexKey(key, &name, &place) ||
         place.revision >= header.compacted;
}

std::string FirstKey(Family family, const Header& header) {
  std::string key;
  if (family == Family::kHistory) AppendPlace({header.compacted, 0}, &key);
  return key;
}

std::string EncodeProgress(const Header& header, absl::string_view position) {
  std::string bytes;
  AppendSized(EncodeHeader(header), &bytes);
  AppendSized(position, &bytes);
  return bytes;
}

// Returns true if all rows of `chunk` can be decoded and are in strictly
// ascending order.
bool Ascends(ChunkReader chunk) {
  std::pair<int, absl::string_view> last(-1, "");
  if (!chunk.begin().empty()) {
    last = {static_cast<uint8_t>(chunk.begin()[0]), chunk.begin().substr(1)};
  }
  while (const std::optional<ChunkRow> row = chunk.Next()) {
    const std::pair next(static_cast<int>(row->family), row->key);
    if (next <= std::exchange(last, next)) return false;
  }
  return chunk.AtEnd();
}

}  // namespace

std::string EndOfChunk(absl::string_view chunk) {
  ByteReader reader(chunk);
  reader.ReadSized();  // Skip the header.
  reader.ReadSized();  // Skip the start position.
  return std::string(reader.ReadSized());
}

std::optional<Revision> ReadChunk(
    absl::string_view chunk,
    absl::FunctionRef<void(absl::string_view, absl::string_view)> take_metadata,
    absl::FunctionRef<void(absl::string_view, const Row&)> take_row) {
  std::optional<ChunkReader> reader = ChunkReader::Open(chunk);
  if (!reader.has_value()) return std::nullopt;
  Row value;
  while (const std::optional<ChunkRow> row = reader->Next()) {
    if (row->family == Family::kMeta &&
        absl::StartsWith(row->key, kMetadataPrefix)) {
      take_metadata(row->key.substr(1), row->value);
    } else if (row->family == Family::kLatest) {
      if (!DecodeRow(row->value, &value)) return std::nullopt;
      take_row(row->key, value);
    }
  }
  if (!reader->AtEnd()) return std::nullopt;
  return reader->header().revision;
}

StoreExport::StoreExport(std::shared_ptr<KvDatabase> db, const Header& header)
    : db_(std::move(db)), header_(header), snapshot_(db_->db().GetSnapshot()) {}

StoreExport::~StoreExport() { db_->db().ReleaseSnapshot(snapshot_); }

absl::StatusOr<std::string> StoreExport::Read(absl::string_view position) {
  absl::StatusOr<std::string> chunk = Scan(position);
  if (!chunk.ok() || position != verified_) return chunk;
  const std::optional<ChunkReader> reader = ChunkReader::Open(*chunk);
  if (!reader.has_value()) return db_->Damage("a chunk cannot be read back");
  ExportVerifier verifier = verifier_;
  const absl::Status complete = verifier.Add(*reader);
  if (!complete.ok()) return MarkAsIncomplete(db_->Damage(complete.message()));
  if (!reader->end().empty()) {
    verifier_ = std::move(verifier);
    verified_ = std::string(reader->end());
  }
  return chunk;
}

absl::StatusOr<std::string> StoreExport::Scan(
    absl::string_view position) const {
  auto first = static_cast<size_t>(Family::kMeta);
  if (!position.empty()) first = static_cast<uint8_t>(position[0]);
  if (first >= kFamilies) {
    return absl::InvalidArgumentError("invalid export position");
  }
  ChunkBuilder chunk(header_, position);
  const ValueReader values(*db_, snapshot_);
  std::string buffer;
  for (size_t i = first; i < kFamilies; ++i) {
    const auto family = static_cast<Family>(i);
    const auto rows =
        db_->Iterate(family, std::nullopt, snapshot_, IteratorUse::kOnePass);
    rows->Seek(i == first && !position.empty() ? KeyAfter(position.substr(1))
                                               : FirstKey(family, header_));
    for (; rows->Valid(); rows->Next()) {
      if (!IsOfUse(family, rows->key(), header_)) continue;
      const absl::StatusOr<absl::string_view> value = values.Expand(
          {family, rows->key(), rows->value()}, header_.compacted, buffer);
      if (!value.ok()) return value.status();
      chunk.Add({family, rows->key(), *value});
      if (chunk.size() >= db_->sizes().export_chunk_bytes) {
        JACO_RARE("store: an export takes several chunks");
        return chunk.Finish(chunk.position());
      }
    }
    const absl::Status status = db_->StatusOf(*rows);
    if (!status.ok()) return status;
  }
  return chunk.Finish("");
}

StoreImport::StoreImport(std::unique_ptr<KvDatabase> db) : db_(std::move(db)) {}

StoreImport::~StoreImport() = default;

absl::StatusOr<std::unique_ptr<StoreImport>> StoreImport::Open(
    env::FileSystem& fs, const std::string& directory,
    const KvDatabaseOptions& options) {
  auto db = KvDatabase::Open(fs, directory, options);
  if (!db.ok()) return db.status();
  auto import = absl::WrapUnique(new StoreImport(*std::move(db)));
  const absl::Status status = import->ReadProgress();
  if (!status.ok()) return status;
  return import;
}

absl::Status StoreImport::ReadProgress() {
  const auto progress = db_->ReadMeta(kImportKey);
  if (!progress.ok()) return progress.status();
  if (!progress->has_value()) {
    const auto header = db_->ReadMeta(kHeaderKey);
    if (!header.ok() || !header->has_value()) return header.status();
    return absl::FailedPreconditionError("the import would replace a store");
  }
  ByteReader reader(**progress);
  const absl::StatusOr<Header> header = DecodeHeader(reader.ReadSized(), "");
  position_ = std::string(reader.ReadSized());
  if (!header.ok() || !reader.AtEnd()) {
    return db_->Damage("the progress of an import cannot be read");
  }
  header_ = *header;
  return verifier_.AddDatabase(header_, *db_);
}

absl::Status StoreImport::Add(absl::string_view chunk) {
  std::optional<ChunkReader> reader = ChunkReader::Open(chunk);
  if (!reader.has_value() || done_ || reader->begin() != position_ ||
      (!position_.empty() && reader->header() != header_)) {
    return absl::InvalidArgumentError("the import chunk is out of order");
  }
  if (!Ascends(*reader)) {
    return absl::InvalidArgumentError("a row of the chunk cannot be read");
  }
  ExportVerifier verifier = verifier_;
  const absl::Status complete = verifier.Add(*reader);
  if (!complete.ok()) return absl::InvalidArgumentError(complete.message());
  verifier_ = std::move(verifier);
  if (writer_ == nullptr) {
    const bool is_last = reader->end().empty();
    writer_ = is_last ? NewBatchWriter(*db_) : NewTableWriter(*db_);
  }
  while (const std::optional<ChunkRow> row = reader->Next()) {
    if (row->family == Family::kMeta) {
      meta_.emplace(row->key, row->value);
    } else {
      writer_->Put(row->family, row->key, row->value);
    }
  }
  header_ = reader->header();
  position_ = std::string(reader->end());
  done_ = position_.empty();
  unsaved_bytes_ += chunk.size();
  return done_ || unsaved_bytes_ >= kSaveEvery ? Save() : absl::OkStatus();
}

// Writing the header turns a finished import into a valid store.
absl::Status StoreImport::Save() {
  if (writer_ == nullptr) return absl::OkStatus();
  if (done_) {
    meta_[kHeaderKey] = EncodeHeader(header_);
    meta_[kImportKey] = std::nullopt;
  } else {
    meta_[kImportKey] = EncodeProgress(header_, position_);
  }
  for (const auto& [key, value] : std::exchange(meta_, {})) {
    if (value.has_value()) {
      writer_->Put(Family::kMeta, key, *value);
    } else {
      writer_->Delete(Family::kMeta, key);
    }
  }
  unsaved_bytes_ = 0;
  const absl::Status status = writer_->Commit();
  // Keep a failed writer so that later saves fail too. Otherwise they would
  // produce a store that lacks the rows of this save.
  if (status.ok()) writer_ = nullptr;
  return status;
}

}  // namespace jaco::kv
