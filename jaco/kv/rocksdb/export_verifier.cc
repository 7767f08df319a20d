#include "jaco/kv/rocksdb/export_verifier.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/hash.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/rocksdb/metadata_digest.h"
#include "jaco/kv/rocksdb/rocksdb_store_chunk.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/separate_values.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

constexpr absl::string_view kIncompletePayload = "jaco/incomplete";

}  // namespace

absl::Status MarkAsIncomplete(absl::Status damage) {
  damage.SetPayload(kIncompletePayload, absl::Cord());
  return damage;
}

bool IsIncomplete(const absl::Status& status) {
  return status.GetPayload(kIncompletePayload).has_value();
}

absl::Status ExportVerifier::Add(ChunkReader chunk) {
  while (const std::optional<ChunkRow> row = chunk.Next()) {
    AddRow(chunk.header(), *row);
  }
  if (!chunk.AtEnd()) ++malformed_rows_;
  return chunk.end().empty() ? Finish(chunk.header()) : absl::OkStatus();
}

absl::Status ExportVerifier::AddDatabase(const Header& header, KvDatabase& db) {
  const ValueReader values(db);
  std::string buffer;
  for (int i = 0; i < kFamilies; ++i) {
    const auto family = static_cast<Family>(i);
    const auto rows =
        db.Iterate(family, std::nullopt, nullptr, IteratorUse::kOnePass);
    for (rows->Seek(""); rows->Valid(); rows->Next()) {
      const absl::StatusOr<absl::string_view> value = values.Expand(
          {family, rows->key(), rows->value()}, header.compacted, buffer);
      if (!value.ok()) return value.status();
      AddRow(header, {family, rows->key(), *value});
    }
    const absl::Status status = db.StatusOf(*rows);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

void ExportVerifier::AddRow(const Header& header, const ChunkRow& row) {
  bool well_formed = true;
  switch (row.family) {
    case Family::kMeta:
      AddMeta(row.key, row.value);
      break;
    case Family::kLatest:
      well_formed = AddLatest(row.key, row.value);
      break;
    case Family::kHistory:
      well_formed = AddHistory(header, row);
      break;
    case Family::kIndex:
      well_formed = AddIndex(header, row.key);
      break;
    case Family::kValues:
      well_formed = false;
      break;
  }
  if (!well_formed) ++malformed_rows_;
}

void ExportVerifier::AddMeta(absl::string_view key, absl::string_view value) {
  if (key == kMetadataDigestKey) stored_metadata_digest_ = std::string(value);
  if (!absl::ConsumePrefix(&key, kMetadataPrefix)) return;
  metadata_.Add(key, value);
  if (key != kContentMetadataName) return;
  stored_content_ =
      ContentDigest::Decode(value.substr(0, ContentDigest::kEncodedBytes));
  if (!stored_content_.has_value()) ++malformed_rows_;
}

bool ExportVerifier::AddLatest(absl::string_view key, absl::string_view value) {
  if (!DecodeRow(value, &row_)) return false;
  ++keys_;
  content_.Add(key, row_);
  return true;
}

bool ExportVerifier::AddHistory(const Header& header, const ChunkRow& row) {
  const std::optional<Place> place = DecodePlace(row.key);
  const std::optional<Undo> undo = DecodeUndo(row.value);
  if (!place.has_value() || !undo.has_value()) return false;
  history_.Add(header, undo->key, *place);
  return true;
}

bool ExportVerifier::AddIndex(const Header& header, absl::string_view key) {
  Place place;
  if (!DecodeIndexKey(key, &changed_key_, &place)) return false;
  index_.Add(header, changed_key_, place);
  return true;
}

// Skips compacted changes, because the history and index column families drop
// them at different times.
void ExportVerifier::Changes::Add(const Header& header, absl::string_view key,
                                  Place place) {
  if (place.revision < header.compacted) return;
  ++count;
  sum.Add(Murmur3(key, {.high = static_cast<uint64_t>(place.revision),
                        .low = place.order}));
}

absl::Status ExportVerifier::Finish(const Header& header) const {
  const auto incomplete = [&](const auto&... reason) {
    return absl::DataLossError(absl::StrCat("the keys at revision ",
                                            header.revision,
                                            " are incomplete: ", reason...));
  };
  if (malformed_rows_ > 0) {
    return incomplete(malformed_rows_, " rows cannot be decoded");
  }
  const auto notes = metadata_.Compare(stored_metadata_digest_, header);
  if (notes == MetadataDigest::Comparison::kDifferent) {
    return incomplete("leases and metadata do not match their digest");
  }
  // The content digest is missing if `Machine` has never written to the store.
  // Accept a missing digest only if the metadata is known to be complete.
  const bool has_no_digest = !stored_content_.has_value() &&
                             notes == MetadataDigest::Comparison::kEqual;
  if (!has_no_digest && content_ != stored_content_.value_or(ContentDigest())) {
    return incomplete("the ", keys_,
                      " keys that were read do not match the store's digest");
  }
  if (history_.sum != index_.sum) {
    return incomplete("the ", history_.count,
                      " changes in the history do not match the ", index_.count,
                      " in its index");
  }
  return absl::OkStatus();
}

absl::Status BackupVerifier::Add(absl::string_view chunk) {
  const std::optional<ChunkReader> reader = ChunkReader::Open(chunk);
  if (!is_from_rocksdb_.has_value()) is_from_rocksdb_ = reader.has_value();
  if (!*is_from_rocksdb_) return absl::OkStatus();
  if (!reader.has_value()) {
    return absl::DataLossError("a chunk of the keys is corrupt");
  }
  return verifier_.Add(*reader);
}

}  // namespace jaco::kv
