#include "jaco/kv/rocksdb/rocksdb_store_scan.h"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/rare.h"
#include "jaco/kv/rocksdb/key_index.h"
#include "jaco/kv/rocksdb/merged_keys.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_index.h"
#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"
#include "jaco/kv/rocksdb/rocksdb_store_layer.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

class Replay {
 public:
  explicit Replay(const LayeredView& view)
      : view_(view), changed_(view.db, std::nullopt, view.stored_end) {}

  // Replays the changes in the database. Returns false if `visit` stopped the
  // replay.
  absl::StatusOr<bool> Database(Place from, Store::VisitChange visit) {
    std::string first;
    AppendPlace(from, &first);
    const auto history = view_.db.Iterate(Family::kHistory);
    for (history->Seek(first); history->Valid(); history->Next()) {
      const std::optional<Place> place = DecodePlace(history->key());
      std::optional<Undo> undo = DecodeStoredUndo(history->value());
      if (!place.has_value() || !undo.has_value()) {
        return view_.db.Damage("a row of history cannot be read");
      }
      if (*place >= view_.stored_end) break;
      Change change{.key = std::string(undo->key),
                    .before = std::move(undo->before)};
      auto now = RowAfter(change.key, *place);
      if (!now.ok()) return now.status();
      change.now = *std::move(now);
      if (!visit(place->revision, change)) return false;
    }
    const absl::Status status = view_.db.StatusOf(*history);
    if (!status.ok()) return status;
    return true;
  }

  static bool Layer(const MemoryLayer& layer, Place from,
                    Store::VisitChange visit) {
    const auto& history = layer.history();
    for (size_t i = layer.FindPlace(from); i < history.size(); ++i) {
      const MemoryLayer::Past& past = history[i];
      const std::optional<Row>* now =
          layer.RowAt(*past.entry, Next(past.place));
      const Change change{.key = past.entry->key,
                          .now = now != nullptr ? *now : past.entry->now,
                          .before = past.before};
      if (!visit(past.place.revision, change)) return false;
    }
    return true;
  }

 private:
  static Place Next(Place place) { return {place.revision, place.order + 1}; }

  // Returns the row of `key` after the change at `place`. That change must be
  // in the database.
  absl::StatusOr<std::optional<Row>> RowAfter(const std::string& key,
                                              Place place) {
    changed_.Seek(key, Next(place));
    if (changed_.FindUpTo(key)) return view_.db.GetBefore(changed_.change());
    if (!changed_.status().ok()) return changed_.status();
    for (const MemoryLayer* layer : view_.layers) {
      const MemoryLayer::Entry* entry = layer->Find(HashedKey(key));
      if (entry != nullptr) return *layer->RowAt(*entry, Next(place));
    }
    return view_.db.GetStored(key);
  }

  const LayeredView& view_;
  ChangedKeys changed_;
};

}  // namespace

const std::optional<Row>* LayeredView::FindInLayers(absl::string_view key,
                                                    Place end) const {
  const HashedKey hashed(key);
  const std::optional<Row>* now = nullptr;
  for (const MemoryLayer* layer : layers) {
    const MemoryLayer::Entry* entry = layer->Find(hashed);
    if (entry == nullptr) continue;
    if (const auto* row = layer->RowAt(*entry, end)) return row;
    now = &entry->now;
  }
  return now;
}

// A key's row is the `before` row of its first later change or, if there is no
// later change, its latest row.
absl::Status ScanRows(const LayeredView& view, const KeyRange& range,
                      Revision at, Store::Visit visit) {
  const auto latest = view.db.Iterate(Family::kLatest, range.end);
  latest->Seek(range.begin);
  MergedKeys keys(view, range, at, *latest);
  while (true) {
    const absl::StatusOr<bool> found = keys.Next();
    if (!found.ok() || !*found) return found.status();
    if (const ChangedKeys* changes = keys.stored_changes()) {
      JACO_RARE("store: an old revision is read before the index is loaded");
      const auto row = view.db.GetBefore(changes->change());
      if (!row.ok()) return row.status();
      if (row->has_value() && !visit(keys.key(), **row)) break;
    } else {
      const absl::StatusOr<const Row*> row = keys.RecentRow(After(at));
      if (!row.ok()) return row.status();
      if (*row != nullptr && !visit(keys.key(), **row)) break;
    }
  }
  return absl::OkStatus();
}

absl::Status ReplayChanges(const LayeredView& view, Place from,
                           Store::VisitChange visit) {
  if (from < view.stored_end) {
    JACO_RARE("store: history is replayed from table files");
    const absl::StatusOr<bool> more = Replay(view).Database(from, visit);
    if (!more.ok() || !*more) return more.status();
  }
  for (const MemoryLayer* layer : view.layers) {
    if (!Replay::Layer(*layer, from, visit)) break;
  }
  return absl::OkStatus();
}

}  // namespace jaco::kv
