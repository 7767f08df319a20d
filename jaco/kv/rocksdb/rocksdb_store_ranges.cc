// The methods of RocksDbStore that read ranges of keys and of the history.

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/rocksdb/key_index.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/rocksdb/rocksdb_store_scan.h"
#include "jaco/kv/rocksdb/separate_values.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

bool IsOneKey(const KeyRange& range) {
  return range.end.has_value() && range.end->size() == range.begin.size() + 1 &&
         range.end->back() == '\0' && absl::StartsWith(*range.end, range.begin);
}

}  // namespace

LayeredView RocksDbStore::View() const {
  LayeredView view{.db = *db_, .stored_end = stored_.end()};
  if (frozen_ != nullptr) view.layers.push_back(frozen_.get());
  view.layers.push_back(active_.get());
  return view;
}

absl::Status RocksDbStore::CheckLookup(absl::string_view key,
                                       const std::optional<Row>& row) const {
  if (row.has_value() || !index_.is_ready() ||
      index_.Count(RangeOf(key, ""), revision()) == 0) {
    return absl::OkStatus();
  }
  return db_->Damage("the row of an existing key is missing");
}

absl::Status RocksDbStore::Load(absl::string_view key, Row& row) {
  return ValueReader(*db_).Load(key, row);
}

absl::Status RocksDbStore::Scan(const KeyRange& range, Revision at,
                                Visit visit) {
  if (at == revision() && IsOneKey(range)) {
    const absl::StatusOr<std::optional<Row>> row = Get(range.begin);
    if (row.ok() && row->has_value()) visit(range.begin, **row);
    return row.status();
  }
  absl::Status loaded;
  const absl::Status scanned =
      ScanReferences(range, at, [&](absl::string_view key, const Row& row) {
        if (!row.value.is_reference()) return visit(key, row);
        Row whole = row;
        loaded = Load(key, whole);
        return loaded.ok() && visit(key, whole);
      });
  return scanned.ok() ? loaded : scanned;
}

absl::Status RocksDbStore::ScanReferences(const KeyRange& range, Revision at,
                                          Visit visit) {
  JACO_CHECK(at >= compacted() && at <= revision());
  if (at < revision() || !IsOneKey(range)) {
    if (!index_.is_ready()) return ScanRows(View(), range, at, visit);
    return index_.Scan(View(), range, at, /*needs_values=*/true, visit);
  }
  const std::optional<Row>* known = FindInMemory(HashedKey(range.begin));
  const absl::StatusOr<std::optional<Row>> row =
      known != nullptr ? absl::StatusOr<std::optional<Row>>(*known)
                       : db_->GetStored(range.begin);
  if (!row.ok()) return row.status();
  if (row->has_value()) visit(range.begin, **row);
  return known != nullptr ? absl::OkStatus() : CheckLookup(range.begin, *row);
}

// A single key goes through the row cache, because HasInMemory may have
// promised that reading it needs no file.
absl::Status RocksDbStore::ScanKeys(const KeyRange& range, Revision at,
                                    Visit visit) {
  JACO_CHECK(at >= compacted() && at <= revision());
  if (IsOneKey(range)) return Scan(range, at, visit);
  const auto without_reference = [&](absl::string_view key, const Row& row) {
    if (!row.value.is_reference()) return visit(key, row);
    Row bare = row;
    bare.value = Value();
    return visit(key, bare);
  };
  if (!index_.is_ready()) return ScanRows(View(), range, at, without_reference);
  return index_.Scan(View(), range, at, /*needs_values=*/false,
                     without_reference);
}

std::optional<int64_t> RocksDbStore::Count(const KeyRange& range,
                                           Revision at) const {
  JACO_CHECK(at >= compacted() && at <= revision());
  if (!index_.is_ready()) return std::nullopt;
  return index_.Count(range, at);
}

absl::Status RocksDbStore::ReplayFrom(Place from, VisitChange visit) {
  absl::Status loaded;
  const auto take = [&](Revision revision, const Change& change) {
    if (!HasReference(change.now) && !HasReference(change.before))
      return visit(revision, change);
    Change whole = change;
    if (whole.now.has_value()) loaded = Load(whole.key, *whole.now);
    if (whole.before.has_value()) loaded.Update(Load(whole.key, *whole.before));
    return loaded.ok() && visit(revision, whole);
  };
  const absl::Status replayed = ReplayReferences(from, take);
  return replayed.ok() ? loaded : replayed;
}

// A flush may drop the values that the compacted revision replaced at any time,
// so the caller gets no references to them.
absl::Status RocksDbStore::ReplayReferences(Place from, VisitChange visit) {
  JACO_CHECK(from.revision > 0);
  absl::Status loaded;
  const auto take = [&](Revision revision, const Change& change) {
    if (revision != compacted() || !HasReference(change.before))
      return visit(revision, change);
    Change whole = change;
    loaded = ValueReader(*db_).LoadOldest(whole.key, whole.before);
    return loaded.ok() && visit(revision, whole);
  };
  const absl::Status replayed =
      ReplayChanges(View(), std::max(from, Place{compacted(), 0}), take);
  return replayed.ok() ? loaded : replayed;
}

}  // namespace jaco::kv
