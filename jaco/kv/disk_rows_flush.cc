#include "jaco/kv/disk_rows_flush.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/kv/disk_rows_db.h"
#include "jaco/kv/disk_rows_format.h"
#include "jaco/kv/disk_rows_layer.h"
#include "jaco/kv/disk_rows_writer.h"

namespace jaco::kv {
namespace {

// A smaller layer is not worth the syncs of NewTableWriter.
constexpr size_t kTablesFromBytes = size_t{4} << 20;

using Entry = RowsLayer::Entry;

// The bytes of a row are fetched so many rows before they are written, and the
// entry that points to them twice as many.
constexpr size_t kAhead = 6;

void WriteLatest(const RowsLayer& layer, const Entry& entry, std::string& value,
                 RowsWriter& writer) {
  if (entry.now.has_value()) {
    value.clear();
    AppendRow(*entry.now, &value);
    writer.Put(Family::kLatest, entry.key, value);
  } else if (layer.history()[entry.changes.front()].before.has_value()) {
    writer.Delete(Family::kLatest, entry.key);
  }  // Else it came and went within this layer.
}

void WriteIndex(const RowsLayer& layer, const Entry& entry, Revision compacted,
                std::string& key, RowsWriter& writer) {
  for (const uint32_t change : entry.changes) {
    const Place place = layer.history()[change].place;
    if (place.revision < compacted) continue;
    key.clear();
    AppendEnded(entry.key, &key);
    AppendPlace(place, &key);
    writer.Put(Family::kIndex, key, "");
  }
}

void WriteEntries(const RowsLayer& layer, Revision compacted,
                  RowsWriter& writer) {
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

void WriteHistory(const RowsLayer& layer, Revision compacted,
                  RowsWriter& writer) {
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

void WriteNotes(const RowsLayer& layer, RowsWriter& writer) {
  for (const auto& [name, value] : layer.notes()) {
    const std::string key = absl::StrCat(kNotePrefix, name);
    if (value.has_value()) {
      writer.Put(Family::kMeta, key, *value);
    } else {
      writer.Delete(Family::kMeta, key);
    }
  }
}

// The rows of each family ascend.
absl::Status WriteAll(const RowsLayer& layer, const Header& header,
                      RowsWriter& writer) {
  WriteEntries(layer, header.compacted, writer);
  WriteHistory(layer, header.compacted, writer);
  writer.Put(Family::kMeta, kHeaderKey, EncodeHeader(header));
  WriteNotes(layer, writer);
  return writer.Commit();
}

// RocksDB looks for deletions only in files that it has written itself.
bool DeletesMuch(const RowsLayer& layer) {
  return std::ranges::count_if(layer.history(), [](const auto& past) {
           return past.before.has_value() && !past.entry->now.has_value();
         }) >= kManyDeletions;
}

// Only writes to memtables wait for compactions that lag.
bool CompactionsLag(RowsDb& db) {
  using Properties = rocksdb::DB::Properties;
  uint64_t rate = 0;
  uint64_t stopped = 0;
  db.db().GetIntProperty(Properties::kActualDelayedWriteRate, &rate);
  db.db().GetIntProperty(Properties::kIsWriteStopped, &stopped);
  return rate != 0 || stopped != 0;
}

}  // namespace

absl::Status WriteLayer(const RowsLayer& layer, const Header& header,
                        RowsDb& db) {
  if (layer.bytes() >= kTablesFromBytes) {
    const auto tables = NewTableWriter(db);  // clears up in any case
    if (!DeletesMuch(layer) && !CompactionsLag(db)) {
      return WriteAll(layer, header, *tables);
    }
  }
  return WriteAll(layer, header, *NewBatchWriter(db));
}

}  // namespace jaco::kv
