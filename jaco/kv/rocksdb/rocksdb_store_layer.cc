#include "jaco/kv/rocksdb/rocksdb_store_layer.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/value_usage.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

void MemoryLayer::Add(Place place, Change change) {
  JACO_CHECK(history_.empty() || history_.back().place < place);
  Entry& entry = FindOrAdd(std::move(change.key));
  bytes_ += sizeof(Past) + ValueBytes(change.before) + ValueBytes(change.now);
  bytes_ -= ValueBytes(entry.now);
  retained_bytes_ += sizeof(Past) + ValueBytes(change.before);
  if (!change.now.has_value()) ++deletions_;
  largest_value_bytes_ = std::max(largest_value_bytes_, ValueBytes(change.now));
  if (HasReference(change.before)) {
    referenced_bytes_ += SeparateValueBytes(entry.key, change.before->value);
    last_reference_ = place.revision;
  }
  entry.now = std::move(change.now);
  entry.changes.push_back(static_cast<uint32_t>(history_.size()));
  history_.push_back({place, &entry, std::move(change.before)});
}

void MemoryLayer::Compact(Revision revision) {
  for (const size_t end = FindPlace(After(revision)); compacted_changes_ < end;
       ++compacted_changes_) {
    retained_bytes_ -=
        sizeof(Past) + ValueBytes(history_[compacted_changes_].before);
  }
}

void MemoryLayer::AddMetadata(MetadataEdit edit) {
  const size_t bytes =
      edit.name.size() + (edit.value.has_value() ? edit.value->size() : 0);
  bytes_ += bytes;
  retained_bytes_ += bytes;
  if (edit.value.has_value() &&
      absl::StartsWith(edit.name, kBulkMetadataPrefix)) {
    bulk_bytes_ += edit.value->size();
  }
  metadata_[std::move(edit.name)] = std::move(edit.value);
}

MemoryLayer::Entry& MemoryLayer::FindOrAdd(std::string key) {
  const HashedKey hashed(key);
  if (Entry* found = by_hash_.Find(hashed)) return *found;
  bytes_ +=
      sizeof(Entry) + KeyIndex<Entry>::kBytesEach + sizeof(Entry*) + key.size();
  Entry& entry = storage_.emplace_back();
  entry.key = std::move(key);
  by_hash_.Add(hashed.hash, &entry);
  unsorted_.push_back(&entry);
  return entry;
}

// Inserts in key order, so that each insertion finds the tree path of the
// previous one in the CPU cache.
const MemoryLayer::Entries& MemoryLayer::Sorted() {
  std::sort(unsorted_.begin(), unsorted_.end(), ByKey());
  sorted_.insert(unsorted_.begin(), unsorted_.end());
  unsorted_.clear();
  return sorted_;
}

// Sorts contiguous copies of the keys, which is several times faster than
// comparing keys scattered across memory.
std::vector<const MemoryLayer::Entry*> MemoryLayer::InOrder() const {
  std::string keys;
  for (const Entry& entry : storage_) keys += entry.key;
  std::vector<std::pair<absl::string_view, const Entry*>> named;
  named.reserve(storage_.size());
  absl::string_view rest = keys;
  for (const Entry& entry : storage_) {
    named.emplace_back(rest.substr(0, entry.key.size()), &entry);
    rest.remove_prefix(entry.key.size());
  }
  std::stable_sort(
      named.begin(), named.end(),
      [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<const Entry*> entries;
  entries.reserve(named.size());
  for (const auto& [key, entry] : named) entries.push_back(entry);
  return entries;
}

const std::optional<Row>* MemoryLayer::RowAt(const Entry& entry,
                                             Place end) const {
  if (history_[entry.changes.back()].place < end) return nullptr;
  const auto later = std::partition_point(
      entry.changes.begin(), entry.changes.end(),
      [&](uint32_t change) { return history_[change].place < end; });
  return &history_[*later].before;
}

size_t MemoryLayer::FindPlace(Place place) const {
  const auto found = std::partition_point(
      history_.begin(), history_.end(),
      [&](const Past& past) { return past.place < place; });
  return static_cast<size_t>(found - history_.begin());
}

}  // namespace jaco::kv
