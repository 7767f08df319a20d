#include "jaco/kv/migration/archive_decoder.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/mvcc/lease_table.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/store/rows_image.h"

namespace jaco::kv {
namespace {

// A chunk of the in-memory backend starts with the image's size and an offset.
constexpr size_t kImageChunkHeaderBytes = 2 * sizeof(uint64_t);

absl::Status UnreadableKeys() {
  return MakeError(ErrorCode::kDataLoss,
                   "the keys in the archive are corrupt or incomplete");
}

}  // namespace

absl::Status ArchiveDecoder::Add(absl::string_view bytes) {
  return reader_.Add(bytes, [this](absl::string_view part) {
    return reader_.parts() == 1 ? absl::OkStatus() : AddPart(part);
  });
}

absl::Status ArchiveDecoder::Finish() {
  absl::Status status = reader_.Finish();
  if (status.ok() && !has_last_chunk_) {
    status = image_.has_value() ? DecodeImage() : UnreadableKeys();
  }
  if (status.ok()) history_->Finish(std::move(summary_));
  return status;
}

absl::Status ArchiveDecoder::AddPart(absl::string_view part) {
  std::optional<ChunkReader> chunk = ChunkReader::Open(part);
  if (reader_.parts() == 2 && !chunk.has_value()) image_.emplace();
  if (image_.has_value()) {
    absl::StrAppend(&*image_,
                    absl::ClippedSubstr(part, kImageChunkHeaderBytes));
    return absl::OkStatus();
  }
  if (!chunk.has_value() || has_last_chunk_) return UnreadableKeys();
  if (const absl::Status s = verifier_.Add(*chunk); !s.ok()) {
    return MakeError(ErrorCode::kDataLoss, s.message());
  }
  summary_.revision = chunk->header().revision;
  summary_.compacted = chunk->header().compacted;
  has_last_chunk_ = chunk->end().empty();
  while (const std::optional<ChunkRow> row = chunk->Next()) {
    if (absl::Status s = AddRow(*row); !s.ok()) return s;
  }
  return chunk->AtEnd() ? absl::OkStatus() : UnreadableKeys();
}

// Every put is either a latest row, or the previous row of a later change.
absl::Status ArchiveDecoder::AddRow(const ChunkRow& row) {
  if (row.family == Family::kMeta &&
      absl::StartsWith(row.key, kMetadataPrefix)) {
    AddMetadata(row.key.substr(1), row.value);
  } else if (row.family == Family::kLatest) {
    Row latest;
    if (!DecodeRow(row.value, &latest)) return UnreadableKeys();
    return AddPut(row.key, latest);
  } else if (row.family == Family::kHistory) {
    const std::optional<Place> place = DecodePlace(row.key);
    const std::optional<Undo> undo = DecodeUndo(row.value);
    if (!place.has_value() || !undo.has_value()) return UnreadableKeys();
    return AddChange(place->revision, undo->key, undo->before);
  }
  return absl::OkStatus();
}

absl::Status ArchiveDecoder::DecodeImage() {
  const auto decoded = DecodeRows(*image_);
  if (!decoded.ok()) return UnreadableKeys();
  Store& store = **decoded;
  summary_.revision = store.revision();
  summary_.compacted = store.compacted();
  absl::Status added;
  const auto metadata = [&](absl::string_view name, absl::string_view value) {
    AddMetadata(name, value);
    return true;
  };
  const auto latest = [&](absl::string_view key, const Row& row) {
    added.Update(AddPut(key, row));
    return added.ok();
  };
  const auto changed = [&](Revision revision, const Change& change) {
    added.Update(AddChange(revision, change.key, change.before));
    return added.ok();
  };
  absl::Status read = store.ScanMetadata("", metadata);
  read.Update(store.Scan({}, store.revision(), latest));
  read.Update(
      store.Replay(std::max(store.compacted(), kFirstRevision), changed));
  return read.ok() ? added : read;
}

void ArchiveDecoder::AddMetadata(absl::string_view name,
                                 absl::string_view value) {
  const auto lease = LeaseOfMetadataName(name, value);
  if (lease.has_value()) summary_.leases.insert(*lease);
}

absl::Status ArchiveDecoder::AddPut(absl::string_view key, const Row& row) {
  mvccpb::KeyValue kv;
  Fill(key, row, &kv);
  return history_->AddPut(std::move(kv));
}

// Like etcd, drops the rows that the compacted revision replaced.
absl::Status ArchiveDecoder::AddChange(Revision revision, absl::string_view key,
                                       const std::optional<Row>& before) {
  if (before.has_value() && revision > summary_.compacted) {
    if (absl::Status s = AddPut(key, *before); !s.ok()) return s;
  }
  return history_->AddChange(revision, key);
}

}  // namespace jaco::kv
