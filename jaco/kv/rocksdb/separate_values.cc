#include "jaco/kv/rocksdb/separate_values.h"

#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/rare.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/rocksdb/key_index.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"
#include "jaco/kv/rocksdb/rocksdb_store_slice.h"

namespace jaco::kv {
namespace {

bool RefersTo(const std::optional<Row>& row, Place place) {
  return HasReference(row) && PlaceOf(row->value.reference()) == place;
}

}  // namespace

absl::StatusOr<bool> ValueReader::TryLoad(absl::string_view key, Row& row,
                                          Caching caching) const {
  if (!row.value.is_reference()) return true;
  if (!db_.has_values()) return false;
  const ValueReference reference = row.value.reference();
  rocksdb::ReadOptions options =
      ReadAt{snapshot_, caching != Caching::kNone}.Options();
  if (caching == Caching::kReadsNoFile)
    options.read_tier = rocksdb::kBlockCacheTier;
  rocksdb::PinnableSlice value;
  const rocksdb::Status status =
      db_.db().Get(options, db_.handle(Family::kValues),
                   ValueKey(PlaceOf(reference), key), &value);
  if (status.IsNotFound()) return false;
  if (!status.ok()) return db_.Translate(status);
  if (value.size() != reference.size)
    return db_.Damage("a value has the wrong size");
  JACO_RARE("store: a separate value is read");
  row.value = Value(ViewOf(value));
  return true;
}

absl::Status ValueReader::Load(absl::string_view key, Row& row,
                               Caching caching) const {
  const absl::StatusOr<bool> found = TryLoad(key, row, caching);
  if (!found.ok() || *found) return found.status();
  return db_.Damage(
      absl::StrCat("a value of revision ", row.mod_revision, " is missing"));
}

absl::Status ValueReader::LoadOldest(absl::string_view key,
                                     std::optional<Row>& before) const {
  if (!before.has_value()) return absl::OkStatus();
  const absl::StatusOr<bool> found = TryLoad(key, *before, Caching::kNone);
  if (found.ok() && !*found) before.reset();
  return found.status();
}

absl::StatusOr<absl::string_view> ValueReader::Expand(
    const ChunkRow& row, Revision compacted, std::string& buffer) const {
  absl::Status status;
  if (row.family == Family::kLatest && IsRowWithReference(row.value)) {
    Row latest;
    if (!DecodeStoredRow(row.value, &latest)) return row.value;
    status = Load(row.key, latest);
    buffer.clear();
    AppendRow(latest, &buffer);
  } else if (row.family == Family::kHistory && IsUndoWithReference(row.value)) {
    const std::optional<Place> place = DecodePlace(row.key);
    std::optional<Undo> undo = DecodeStoredUndo(row.value);
    if (!place.has_value() || !undo.has_value()) return row.value;
    const Hash128 hash = HashOfRow(undo->key, *undo->before);
    if (place->revision < compacted) undo->before.reset();
    status = place->revision <= compacted ? LoadOldest(undo->key, undo->before)
                                          : Load(undo->key, *undo->before);
    // No digest covers the history.
    if (undo->before.has_value() && HashOfRow(undo->key, *undo->before) != hash)
      return db_.Damage("a value in the history does not match its hash");
    buffer.clear();
    AppendUndo(undo->key, undo->before, &buffer);
  } else {
    return row.value;
  }
  if (!status.ok()) return status;
  return absl::string_view(buffer);
}

bool ValueReader::IsNeeded(absl::string_view value_key,
                           Revision revision) const {
  Place place;
  absl::string_view key;
  if (!DecodeValueKey(value_key, &place, &key)) return true;
  const auto latest = db_.GetStored(key, {snapshot_, /*fills_cache=*/false});
  return !latest.ok() || RefersTo(*latest, place) ||
         IsInHistory(key, place, revision).value_or(true);
}

// Only the next change of the key can refer to a value.
absl::StatusOr<bool> ValueReader::IsInHistory(absl::string_view key,
                                              Place place,
                                              Revision revision) const {
  std::string end;
  AppendKeyUpperBound(key, &end);
  const auto index = db_.Iterate(Family::kIndex, std::move(end), snapshot_);
  std::string first;
  AppendTerminatedKey(key, &first);
  const size_t key_bytes = first.size();
  AppendPlace(std::max(Place{place.revision, place.order + 1}, After(revision)),
              &first);
  index->Seek(first);
  if (!index->Valid()) {
    const absl::Status status = db_.StatusOf(*index);
    if (!status.ok()) return status;
    return false;
  }
  const std::optional<Place> next = DecodePlace(index->key().substr(key_bytes));
  if (!next.has_value()) return db_.Damage("a row of the index cannot be read");
  const auto before = db_.GetBefore(*next, {snapshot_, /*fills_cache=*/false});
  if (!before.ok()) return before.status();
  return RefersTo(*before, place);
}

}  // namespace jaco::kv
