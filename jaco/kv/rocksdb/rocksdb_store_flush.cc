#include "jaco/kv/rocksdb/rocksdb_store_flush.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/rare.h"
#include "jaco/kv/rocksdb/metadata_digest.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_layer.h"
#include "jaco/kv/rocksdb/rocksdb_store_writer.h"
#include "jaco/kv/rocksdb/value_separator.h"

namespace jaco::kv {
namespace {

using Entry = MemoryLayer::Entry;

// The prefetch distance. A row's bytes are prefetched this many rows before
// they are written, and the entry that points to them twice as early.
constexpr size_t kAhead = 6;

void WriteLatest(const MemoryLayer& layer, const Entry& entry,
                 const ValueSeparator& values, std::string& value,
                 SortedRowWriter& writer) {
  if (entry.now.has_value()) {
    value.clear();
    AppendRow(*values.Stored(&entry.now), &value);
    writer.Put(Family::kLatest, entry.key, value);
  } else if (layer.history()[entry.changes.front()].before.has_value()) {
    writer.Delete(Family::kLatest, entry.key);
  }  // Otherwise the key was created and deleted within this layer.
}

void WriteIndex(const MemoryLayer& layer, const Entry& entry,
                Revision compacted, std::string& key, SortedRowWriter& writer) {
  for (const uint32_t change : entry.changes) {
    const Place place = layer.history()[change].place;
    if (place.revision < compacted) continue;
    key.clear();
    AppendTerminatedKey(entry.key, &key);
    AppendPlace(place, &key);
    writer.Put(Family::kIndex, key, "");
  }
}

void WriteEntries(const MemoryLayer& layer, Revision compacted,
                  const ValueSeparator& values, SortedRowWriter& writer) {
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
    WriteLatest(layer, *entries[i], values, scratch, writer);
    WriteIndex(layer, *entries[i], compacted, scratch, writer);
  }
}

// Returns true if revision `compacted` overwrote or deleted so much data that
// the flush should omit the old values. Only a watch that starts at exactly
// that revision could read them. If they were deleted to free a full disk,
// there is no space to write them to the history.
bool ForgetsOldest(const MemoryLayer& layer, Revision compacted) {
  constexpr size_t kBytesMax = size_t{4} << 20;
  size_t bytes = 0;
  const auto& history = layer.history();
  for (size_t i = layer.FindPlace({compacted, 0});
       i < history.size() && history[i].place.revision == compacted; ++i) {
    if (history[i].before.has_value()) bytes += history[i].before->value.size();
  }
  return bytes > kBytesMax;
}

// Leaves out the previous rows of the changes before revision `oldest`.
void WriteHistory(const MemoryLayer& layer, Revision compacted, Revision oldest,
                  const ValueSeparator& values, SortedRowWriter& writer) {
  std::string key;
  std::string value;
  const std::optional<Row> nothing;
  const auto& history = layer.history();
  for (size_t i = layer.FindPlace({compacted, 0}); i < history.size(); ++i) {
    if (i + 2 * kAhead < history.size()) {
      PrefetchBytes(history[i + 2 * kAhead].entry, sizeof(std::string));
      const MemoryLayer::Past& soon = history[i + kAhead];
      PrefetchBytes(soon.entry->key.data(), soon.entry->key.size());
      PrefetchValue(soon.before);
    }
    const auto& [place, entry, before] = history[i];
    key.clear();
    AppendPlace(place, &key);
    value.clear();
    AppendUndo(entry->key,
               place.revision < oldest ? nothing : values.Stored(&before),
               &value);
    writer.Put(Family::kHistory, key, value);
  }
}

void WriteMetadata(const MemoryLayer& layer, SortedRowWriter& writer) {
  for (const auto& [name, value] : layer.notes()) {
    const std::string key = absl::StrCat(kMetadataPrefix, name);
    if (value.has_value()) {
      writer.Put(Family::kMeta, key, *value);
    } else {
      writer.Delete(Family::kMeta, key);
    }
  }
}

// Writes the rows of each column family in ascending order.
absl::Status WriteAll(const MemoryLayer& layer, const Header& header,
                      const MetadataDigest& notes, ValueUsage& usage,
                      KvDatabase& db, SortedRowWriter& writer) {
  const Revision oldest =
      header.compacted + (ForgetsOldest(layer, header.compacted) ? 1 : 0);
  ValueSeparator values(layer, db);
  if (db.has_values()) {
    const absl::Status status = values.WriteValues(oldest, usage, writer);
    if (!status.ok()) return status;
    usage.Compact(header.compacted);
  }
  WriteEntries(layer, header.compacted, values, writer);
  WriteHistory(layer, header.compacted, oldest, values, writer);
  writer.Put(Family::kMeta, kMetadataDigestKey, notes.Encode(header));
  if (db.has_values())
    writer.Put(Family::kMeta, kValueUsageKey, usage.Encode());
  writer.Put(Family::kMeta, kHeaderKey, EncodeHeader(header));
  WriteMetadata(layer, writer);
  return writer.Commit();
}

// Returns true if the layer has many deletions. Such a layer must go through
// the memtables, because deletions trigger a compaction only in files that
// RocksDB has written itself.
bool DeletesMuch(const MemoryLayer& layer) {
  return layer.deletions() > 0 &&
         std::ranges::count_if(layer.history(), [](const auto& past) {
           return past.before.has_value() && !past.entry->now.has_value();
         }) >= kManyDeletions;
}

// Returns true if RocksDB is throttling writes. Only memtable writes wait for
// lagging compactions; ingested files do not.
bool CompactionsLag(KvDatabase& db) {
  using Properties = rocksdb::DB::Properties;
  uint64_t rate = 0;
  uint64_t stopped = 0;
  db.db().GetIntProperty(Properties::kActualDelayedWriteRate, &rate);
  db.db().GetIntProperty(Properties::kIsWriteStopped, &stopped);
  return rate != 0 || stopped != 0;
}

}  // namespace

absl::Status WriteLayer(const MemoryLayer& layer, const Header& header,
                        const MetadataDigest& notes, ValueUsage& usage,
                        KvDatabase& db) {
  if (layer.bytes() >= db.sizes().ingest_bytes) {
    // Create the table writer even if it will not be used, because creating it
    // removes leftover files.
    const auto tables = NewTableWriter(db);
    if (!DeletesMuch(layer) && !CompactionsLag(db)) {
      JACO_RARE("store: a flush ingests table files");
      return WriteAll(layer, header, notes, usage, db, *tables);
    }
  }
  return WriteAll(layer, header, notes, usage, db, *NewBatchWriter(db));
}

}  // namespace jaco::kv
