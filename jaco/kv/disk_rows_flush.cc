#include "jaco/kv/disk_rows_flush.h"

#include <rocksdb/status.h>
#include <rocksdb/write_batch.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/disk_rows_db.h"
#include "jaco/kv/disk_rows_format.h"
#include "jaco/kv/disk_rows_layer.h"
#include "jaco/kv/disk_rows_slice.h"

namespace jaco::kv {
namespace {

// RocksDB gets this much at a time.
constexpr size_t kBatchBytes = size_t{256} << 10;

// Hands rows on in batches. After an error it does nothing more.
class Writer {
 public:
  explicit Writer(RowsDb& db) : db_(db) {}

  void Put(Family family, absl::string_view key, absl::string_view value) {
    Check(batch_.Put(db_.handle(family), SliceOf(key), SliceOf(value)));
  }
  void Delete(Family family, absl::string_view key) {
    Check(batch_.Delete(db_.handle(family), SliceOf(key)));
  }
  absl::Status Finish() {
    if (status_.ok()) status_ = db_.Write(batch_);
    return status_;
  }

 private:
  void Check(const rocksdb::Status& status) {
    if (!status_.ok()) return;
    status_ = db_.Translate(status);
    if (batch_.GetDataSize() >= kBatchBytes) Finish().IgnoreError();
  }

  RowsDb& db_;
  rocksdb::WriteBatch batch_;
  absl::Status status_;
};

using Entry = RowsLayer::Entry;

// The bytes of a row are fetched so many rows before they are written, and the
// entry that points to them twice as many.
constexpr size_t kAhead = 6;

void WriteLatest(const RowsLayer& layer, const Entry& entry, std::string& value,
                 Writer& writer) {
  if (entry.now.has_value()) {
    value.clear();
    AppendRow(*entry.now, &value);
    writer.Put(Family::kLatest, entry.key, value);
  } else if (layer.history()[entry.changes.front()].before.has_value()) {
    writer.Delete(Family::kLatest, entry.key);
  }  // Else it came and went within this layer.
}

void WriteIndex(const RowsLayer& layer, const Entry& entry, Revision compacted,
                std::string& key, Writer& writer) {
  for (const uint32_t change : entry.changes) {
    const Place place = layer.history()[change].place;
    if (place.revision < compacted) continue;
    key.clear();
    AppendEnded(entry.key, &key);
    AppendPlace(place, &key);
    writer.Put(Family::kIndex, key, "");
  }
}

void WriteEntries(const RowsLayer& layer, Revision compacted, Writer& writer) {
  const std::vector<const Entry*> entries = layer.InOrder();
  std::string scratch;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (i + 2 * kAhead < entries.size()) {
      PrefetchBytes(entries[i + 2 * kAhead], sizeof(Entry));
      const Entry& soon = *entries[i + kAhead];
      PrefetchBytes(soon.key.data(), soon.key.size());
      PrefetchValue(soon.now);
      for (const uint32_t change : soon.changes) {
        PrefetchBytes(&layer.history()[change], sizeof(Place));
      }
    }
    WriteLatest(layer, *entries[i], scratch, writer);
    WriteIndex(layer, *entries[i], compacted, scratch, writer);
  }
}

// Whether the oldest revision replaced so much that its former values stay out
// of the files. Nobody can read them but a watch that begins right there, and a
// full disk has no room for what was deleted to make room.
bool ForgetsOldest(const RowsLayer& layer, Revision compacted) {
  constexpr size_t kBytesMax = size_t{4} << 20;
  size_t bytes = 0;
  const auto& history = layer.history();
  for (size_t i = layer.FindPlace({compacted, 0});
       i < history.size() && history[i].place.revision == compacted; ++i) {
    if (history[i].before.has_value()) bytes += history[i].before->value.size();
  }
  return bytes > kBytesMax;
}

void WriteHistory(const RowsLayer& layer, Revision compacted, Writer& writer) {
  std::string key;
  std::string value;
  const std::optional<Row> nothing;
  const bool forgets = ForgetsOldest(layer, compacted);
  const auto& history = layer.history();
  for (size_t i = layer.FindPlace({compacted, 0}); i < history.size(); ++i) {
    if (i + 2 * kAhead < history.size()) {
      PrefetchBytes(history[i + 2 * kAhead].entry, sizeof(std::string));
      const RowsLayer::Past& soon = history[i + kAhead];
      PrefetchBytes(soon.entry->key.data(), soon.entry->key.size());
      PrefetchValue(soon.before);
    }
    const auto& [place, entry, before] = history[i];
    key.clear();
    AppendPlace(place, &key);
    value.clear();
    const bool is_left_out = forgets && place.revision == compacted;
    AppendUndo(entry->key, is_left_out ? nothing : before, &value);
    writer.Put(Family::kHistory, key, value);
  }
}

void WriteNotes(const RowsLayer& layer, Writer& writer) {
  for (const auto& [name, value] : layer.notes()) {
    const std::string key = absl::StrCat(kNotePrefix, name);
    if (value.has_value()) {
      writer.Put(Family::kMeta, key, *value);
    } else {
      writer.Delete(Family::kMeta, key);
    }
  }
}

}  // namespace

// In the order of keys, which memtables take fastest.
absl::Status WriteLayer(const RowsLayer& layer, const Header& header,
                        RowsDb& db) {
  Writer writer(db);
  WriteEntries(layer, header.compacted, writer);
  WriteHistory(layer, header.compacted, writer);
  WriteNotes(layer, writer);
  writer.Put(Family::kMeta, kHeaderKey, EncodeHeader(header));
  const absl::Status status = writer.Finish();
  return status.ok() ? db.Flush() : status;
}

}  // namespace jaco::kv
