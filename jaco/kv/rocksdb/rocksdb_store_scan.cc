#include "jaco/kv/rocksdb/rocksdb_store_scan.h"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_index.h"
#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"
#include "jaco/kv/rocksdb/rocksdb_store_layer.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

// Merges three sources of keys: the database's latest rows, its index of
// changes (only when reading an older revision), and the layers.
class Scan {
 public:
  Scan(const LayeredView& view, const KeyRange& range, Revision at)
      : db_(view.db),
        range_(range),
        place_(After(at)),
        latest_(db_.Iterate(Family::kLatest, range.end)) {
    latest_->Seek(range.begin);
    if (at < view.stored) {
      changed_.emplace(db_, range.end, view.stored);
      changed_->Seek(range.begin, place_);
    }
    for (MemoryLayer* layer : view.layers) {
      const MemoryLayer::Entries& entries = layer->Sorted();
      layers_.push_back({layer,
                         entries.lower_bound(absl::string_view(range.begin)),
                         entries.end()});
    }
  }

  absl::Status Run(Store::Visit visit) {
    while (true) {
      const bool found = FindKey();
      const absl::Status status = CheckCursors();
      if (!status.ok() || !found) return status;
      const absl::StatusOr<const Row*> row = FindRow();
      if (!row.ok()) return row.status();
      if (*row != nullptr && !visit(key_, **row)) return absl::OkStatus();
      PassKey();
    }
  }

 private:
  struct LayerCursor {
    const MemoryLayer* layer;
    MemoryLayer::Entries::const_iterator next;
    MemoryLayer::Entries::const_iterator end;

    bool AtEnd() const { return next == end; }
    bool IsAt(absl::string_view key) const {
      return !AtEnd() && (*next)->key == key;
    }
  };

  // Returns the error of any failed cursor. A failed cursor must not be treated
  // as finished, or the scan would continue without its rows.
  absl::Status CheckCursors() const {
    if (!latest_->Valid()) {
      absl::Status status = db_.StatusOf(*latest_);
      if (!status.ok()) return status;
    }
    return changed_.has_value() ? changed_->status() : absl::OkStatus();
  }

  // Sets `key_` to the smallest key of all cursors. Returns false if no key of
  // the range remains.
  bool FindKey() {
    std::optional<absl::string_view> smallest;
    const auto consider = [&](absl::string_view key) {
      if (!smallest.has_value() || key < *smallest) smallest = key;
    };
    if (latest_->Valid()) consider(latest_->key());
    for (const LayerCursor& cursor : layers_) {
      if (!cursor.AtEnd()) consider((*cursor.next)->key);
    }
    is_changed_ = changed_.has_value() && changed_->FindUpTo(smallest);
    if (is_changed_) smallest = changed_->key();
    if (!smallest.has_value()) return false;
    if (range_.end.has_value() && *smallest >= *range_.end) return false;
    key_.assign(smallest->data(), smallest->size());
    return true;
  }

  // Returns the row of `key_` at the requested revision, or nullptr if the key
  // did not exist. This is the `before` row of the key's first later change or,
  // if there is no later change, the latest row.
  absl::StatusOr<const Row*> FindRow() {
    if (is_changed_) {
      auto before = db_.GetBefore(changed_->change());
      if (!before.ok()) return before.status();
      before_ = *std::move(before);
      return PointerTo(before_);
    }
    const std::optional<Row>* now = nullptr;
    for (const LayerCursor& cursor : layers_) {
      if (!cursor.IsAt(key_)) continue;
      const MemoryLayer::Entry& entry = **cursor.next;
      const std::optional<Row>* row = cursor.layer->RowAt(entry, place_);
      if (row != nullptr) return PointerTo(*row);
      now = &entry.now;
    }
    if (now != nullptr) return PointerTo(*now);
    if (!DecodeRow(latest_->value(), &row_)) {
      return db_.Damage("a row cannot be read");
    }
    return &row_;
  }

  void PassKey() {
    if (latest_->Valid() && latest_->key() == key_) latest_->Next();
    if (is_changed_) changed_->SkipKey();
    for (LayerCursor& cursor : layers_) {
      if (cursor.IsAt(key_)) ++cursor.next;
    }
  }

  static const Row* PointerTo(const std::optional<Row>& row) {
    return row.has_value() ? &*row : nullptr;
  }

  KvDatabase& db_;
  const KeyRange& range_;
  const Place place_;
  std::unique_ptr<FamilyIterator> latest_;
  std::optional<ChangedKeys> changed_;
  std::vector<LayerCursor> layers_;
  std::string key_;
  bool is_changed_ = false;  // True if `changed_` is at `key_`.
  Row row_;
  std::optional<Row> before_;
};

class Replay {
 public:
  explicit Replay(const LayeredView& view)
      : view_(view), changed_(view.db, std::nullopt, view.stored) {}

  // Replays the changes in the database. Returns false if `visit` stopped the
  // replay.
  absl::StatusOr<bool> Database(Revision from, Store::VisitChange visit) {
    std::string first;
    AppendPlace({from, 0}, &first);
    const auto history = view_.db.Iterate(Family::kHistory);
    for (history->Seek(first); history->Valid(); history->Next()) {
      const std::optional<Place> place = DecodePlace(history->key());
      std::optional<Undo> undo = DecodeUndo(history->value());
      if (!place.has_value() || !undo.has_value()) {
        return view_.db.Damage("a row of history cannot be read");
      }
      if (place->revision > view_.stored) break;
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

  static bool Layer(const MemoryLayer& layer, Revision from,
                    Store::VisitChange visit) {
    const auto& history = layer.history();
    for (size_t i = layer.FindPlace({from, 0}); i < history.size(); ++i) {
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
    return view_.db.Get(key);
  }

  const LayeredView& view_;
  ChangedKeys changed_;
};

}  // namespace

absl::Status ScanRows(const LayeredView& view, const KeyRange& range,
                      Revision at, Store::Visit visit) {
  return Scan(view, range, at).Run(visit);
}

absl::Status ReplayChanges(const LayeredView& view, Revision from,
                           Store::VisitChange visit) {
  if (from <= view.stored) {
    const absl::StatusOr<bool> more = Replay(view).Database(from, visit);
    if (!more.ok() || !*more) return more.status();
  }
  for (const MemoryLayer* layer : view.layers) {
    if (!Replay::Layer(*layer, from, visit)) break;
  }
  return absl::OkStatus();
}

}  // namespace jaco::kv
