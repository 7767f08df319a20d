#include "jaco/kv/rocksdb/range_index.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/rocksdb/key_index.h"
#include "jaco/kv/rocksdb/merged_keys.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_index.h"
#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"
#include "jaco/kv/rocksdb/rocksdb_store_layer.h"
#include "jaco/kv/rocksdb/row_finder.h"
#include "jaco/kv/rocksdb/value_usage.h"

namespace jaco::kv {
namespace {

// A value of this size fills a block of a table file. Keeping the rest of its
// row in memory takes about 2 % of that.
constexpr size_t kLargeValueBytes = size_t{8} << 10;
// Loading pauses after this many bytes, so that it delays writes only briefly.
constexpr int64_t kLoadSliceBytesMax = int64_t{1} << 20;
// Reading a change counts as this many bytes, even if its value is empty.
constexpr int64_t kBytesPerChange = 512;

// Returns the size of `row` in a table file, or 0 if it is null.
uint64_t StoredBytes(absl::string_view key, const Row* row) {
  constexpr size_t kOverheadBytes = 48;
  if (row == nullptr) return 0;
  return key.size() + kOverheadBytes +
         (row->value.size() < kLargeValueBytes
              ? row->value.size()
              : sizeof(ValueReference) + SeparateValueBytes(key, row->value));
}

bool HasLargeValue(const std::optional<Row>& row) {
  return row.has_value() && row->value.size() >= kLargeValueBytes;
}

using Places = absl::InlinedVector<Place, 4>;

// Returns the changes of the current key in the database. Leaves out those
// after revision `created`, if set, because they only overwrote the key.
absl::StatusOr<Places> ChangesUpTo(MergedKeys& keys,
                                   std::optional<Revision> created) {
  Places places;
  ChangedKeys* changes = keys.stored_changes();
  if (changes == nullptr) return places;
  for (; changes->FindUpTo(keys.key()); changes->SkipChange()) {
    if (created.has_value() && changes->change().revision > *created) break;
    places.push_back(changes->change());
  }
  if (!changes->status().ok()) return changes->status();
  return places;
}

std::optional<Revision> CreationOf(const Row* row) {
  if (row == nullptr) return std::nullopt;
  return row->create_revision;
}

// Records the creations and deletions of the current key that are in the
// database, where its latest row is `stored`. Each row names the revision that
// created it, so the history is normally read only for deletions.
absl::Status LoadStoredEvents(KvDatabase& db, MergedKeys& keys,
                              const Row* stored, LiveKeyIndex& index,
                              int64_t* bytes) {
  // Describes the row after the last of `places`, while the loop undoes them.
  std::optional<Revision> created = CreationOf(stored);
  absl::StatusOr<Places> places = ChangesUpTo(keys, created);
  if (!places.ok()) return places.status();
  *bytes += kBytesPerChange * static_cast<int64_t>(places->size());
  absl::InlinedVector<Revision, 4> events;  // Newest first.
  while (!places->empty()) {
    const Place place = places->back();
    places->pop_back();
    const bool exists = created.has_value();
    if (exists && place.revision > *created) continue;
    const bool is_first_of_revision =
        places->empty() || places->back().revision < place.revision;
    if (created == place.revision && is_first_of_revision) {
      created.reset();
    } else {
      const auto before = db.GetBefore(place);
      if (!before.ok()) return before.status();
      *bytes += static_cast<int64_t>(ValueBytes(*before));
      created = CreationOf(RowOrNull(*before));
    }
    if (exists != created.has_value()) events.push_back(place.revision);
  }
  if (created.has_value()) events.push_back(0);  // Its creation is compacted.
  for (bool creates = true; !events.empty(); creates = !creates) {
    index.Record(keys.key(), events.back(), creates);
    events.pop_back();
  }
  return absl::OkStatus();
}

void LoadLayerEvents(const MemoryLayer& layer, const MemoryLayer::Entry& entry,
                     LiveKeyIndex& index) {
  for (size_t i = 0; i < entry.changes.size(); ++i) {
    const MemoryLayer::Past& past = layer.history()[entry.changes[i]];
    const std::optional<Row>& now =
        i + 1 < entry.changes.size()
            ? layer.history()[entry.changes[i + 1]].before
            : entry.now;
    if (now.has_value() != past.before.has_value()) {
      index.Record(entry.key, past.place.revision, now.has_value());
    }
  }
}

}  // namespace

RangeIndex::RangeIndex(const Header& header)
    : state_(header.revision == kFirstRevision ? State::kReady
                                               : State::kLoading) {
  keys_.Compact(header.compacted);
}

// ---- Loading.

absl::Status RangeIndex::Load(const LayeredView& view, const Header& header,
                              const std::optional<ContentDigest>& content,
                              int64_t keys_max) {
  JACO_CHECK(is_loading() && keys_max > 0);
  absl::Status status = LoadSlice(view, header, keys_max);
  if (is_ready() && content.has_value() && *content != loaded_) {
    status = view.db.Damage("the keys do not match the store's digest");
  }
  if (!status.ok()) {
    *this = RangeIndex(header);
    state_ = State::kFailed;
  }
  return status;
}

absl::Status RangeIndex::LoadSlice(const LayeredView& view,
                                   const Header& header, int64_t keys_max) {
  if (next_row_stored_ != view.stored_end) next_row_ = next_key_;
  const auto latest = view.db.Iterate(Family::kLatest, std::nullopt, nullptr,
                                      IteratorUse::kOnePass);
  if (next_row_.has_value()) latest->Seek(*next_row_);
  const KeyRange rest{.begin = next_key_};
  MergedKeys keys(view, rest, header.compacted, *latest);
  for (int64_t count = 0, bytes = 0;; ++count) {
    const absl::StatusOr<bool> found = keys.Next();
    if (!found.ok()) return found.status();
    if (!*found) {
      state_ = State::kReady;
      return absl::OkStatus();
    }
    if (count == keys_max || bytes >= kLoadSliceBytesMax) break;
    const absl::Status loaded = LoadKey(view, keys, &bytes);
    if (!loaded.ok()) return loaded;
  }
  next_key_ = keys.key();
  next_row_.reset();
  if (latest->Valid()) next_row_ = std::string(latest->key());
  next_row_stored_ = view.stored_end;
  return absl::OkStatus();
}

absl::Status RangeIndex::LoadKey(const LayeredView& view, MergedKeys& keys,
                                 int64_t* bytes) {
  const absl::StatusOr<const Row*> stored = keys.RecentRow(view.stored_end);
  if (!stored.ok()) return stored.status();
  const absl::Status status =
      LoadStoredEvents(view.db, keys, *stored, keys_, bytes);
  if (!status.ok()) return status;
  const Row* latest = *stored;
  const HashedKey key(keys.key());
  for (const MemoryLayer* layer : view.layers) {
    const MemoryLayer::Entry* entry = layer->Find(key);
    if (entry == nullptr) continue;
    LoadLayerEvents(*layer, *entry, keys_);
    latest = RowOrNull(entry->now);
  }
  if (latest == nullptr) return absl::OkStatus();
  loaded_.Add(keys.key(), *latest);
  live_bytes_ += StoredBytes(keys.key(), latest);
  if (cache_ != nullptr && cache_->HasRoom() && !latest->value.is_reference()) {
    cache_->Set(key, *latest, /*is_wanted=*/true);
  }
  *bytes +=
      static_cast<int64_t>(keys.key().size() + latest->value.memory_bytes());
  if (latest->value.size() >= kLargeValueBytes)
    SetLargeRow(keys.key(), *latest);
  return absl::OkStatus();
}

// ---- Writes.

void RangeIndex::Apply(Revision revision, const Change& change) {
  if (!is_ready()) {
    if (!is_loading() || change.key >= next_key_) return;
    loaded_.Take(change);
  }
  live_bytes_ += StoredBytes(change.key, RowOrNull(change.now));
  live_bytes_ -= StoredBytes(change.key, RowOrNull(change.before));
  if (change.now.has_value() != change.before.has_value()) {
    keys_.Record(change.key, revision, change.now.has_value());
  }
  if (HasLargeValue(change.now)) {
    SetLargeRow(change.key, *change.now);
  } else if (HasLargeValue(change.before)) {
    large_rows_.erase(change.key);
  }
}

void RangeIndex::SetLargeRow(const std::string& key, const Row& row) {
  large_rows_[key] = {.create_revision = row.create_revision,
                      .mod_revision = row.mod_revision,
                      .version = row.version,
                      .lease = row.lease};
}

// ---- Reads.

int64_t RangeIndex::Count(const KeyRange& range, Revision at) const {
  JACO_CHECK(is_ready());
  return keys_.Count(range, at);
}

absl::Status RangeIndex::Scan(const LayeredView& view, const KeyRange& range,
                              Revision at, bool needs_values,
                              Store::Visit visit) {
  JACO_CHECK(is_ready());
  RowFinder rows(view, range, at);
  absl::Status status;
  keys_.ForEach(range, at, [&](absl::string_view key) {
    const auto large = needs_values ? large_rows_.end() : large_rows_.find(key);
    if (large != large_rows_.end() && large->second.mod_revision <= at) {
      return visit(key, large->second);
    }
    const absl::StatusOr<const Row*> row = rows.Find(key);
    if (!row.ok()) status = row.status();
    return row.ok() && visit(key, **row);
  });
  return status;
}

}  // namespace jaco::kv
