#include "jaco/kv/store/memory_store.h"

#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {
namespace {

uint64_t BytesOf(absl::string_view key, const std::optional<Row>& row) {
  return key.size() + sizeof(Row) + (row.has_value() ? row->value.size() : 0);
}

}  // namespace

absl::StatusOr<std::optional<Row>> MemoryStore::Get(absl::string_view key) {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return std::nullopt;
  return found->second.rbegin()->second;
}

absl::Status MemoryStore::Expect(absl::Span<const absl::string_view>) {
  return absl::OkStatus();
}

absl::Status MemoryStore::Scan(const KeyRange& range, Revision at,
                               Visit visit) {
  JACO_CHECK(at >= compacted_ && at <= revision_);
  for (auto key = keys_.lower_bound(range.begin); key != keys_.end(); ++key) {
    if (range.end.has_value() && key->first >= *range.end) break;
    const Versions& versions = key->second;
    const auto after = versions.lower_bound({at + 1, 0});
    if (after == versions.begin()) continue;
    const std::optional<Row>& row = std::prev(after)->second;
    if (row.has_value() && !visit(key->first, *row)) break;
  }
  return absl::OkStatus();
}

absl::Status MemoryStore::ReplayFrom(Place from, VisitChange visit) {
  JACO_CHECK(from.revision > 0);
  auto changed = changed_keys_.lower_bound(from);
  for (; changed != changed_keys_.end(); ++changed) {
    const auto& [place, key] = *changed;
    const Versions& versions = keys_.find(key)->second;
    const auto now = versions.find(place);
    Change change{.key = key, .now = now->second};
    if (now != versions.begin()) change.before = std::prev(now)->second;
    if (!visit(place.revision, change)) break;
  }
  return absl::OkStatus();
}

absl::Status MemoryStore::ScanMetadata(absl::string_view prefix,
                                       VisitMetadata visit) {
  for (auto note = metadata_.lower_bound(prefix); note != metadata_.end();
       ++note) {
    if (!absl::StartsWith(note->first, prefix)) break;
    if (!visit(note->first, note->second)) break;
  }
  return absl::OkStatus();
}

absl::Status MemoryStore::Write(Batch batch) {
  JACO_CHECK(batch.applied >= applied_);
  JACO_CHECK(batch.changes.empty() || partial_changes_ > 0
                 ? batch.revision == revision_
                 : batch.revision > revision_);
  applied_ = batch.applied;
  revision_ = batch.revision;
  uint32_t order = partial_changes_;
  for (Change& change : batch.changes) {
    bytes_ += BytesOf(change.key, change.now);
    Versions& versions = keys_[change.key];
    const bool existed =
        !versions.empty() && versions.rbegin()->second.has_value();
    if (existed != change.now.has_value()) {
      live_keys_.Record(change.key, revision_, /*created=*/!existed);
    }
    const Place place{revision_, order++};
    versions.emplace_hint(versions.end(), place, std::move(change.now));
    changed_keys_.emplace_hint(changed_keys_.end(), place,
                               std::move(change.key));
  }
  if (!batch.changes.empty()) partial_changes_ = batch.is_partial ? order : 0;
  for (MetadataEdit& edit : batch.notes) {
    if (edit.value.has_value()) {
      metadata_[std::move(edit.name)] = *std::move(edit.value);
    } else {
      metadata_.erase(edit.name);
    }
  }
  return absl::OkStatus();
}

// For each change before `revision`, drops the older versions of its key.
absl::Status MemoryStore::Compact(raft::LogIndex applied, Revision revision) {
  JACO_CHECK(applied > applied_);
  JACO_CHECK(revision > compacted_ && revision <= revision_);
  applied_ = applied;
  compacted_ = revision;
  live_keys_.Compact(revision);
  const auto end = changed_keys_.lower_bound({revision, 0});
  for (auto old = changed_keys_.begin(); old != end; ++old) {
    const auto key = keys_.find(old->second);
    Versions& versions = key->second;
    auto current = versions.find(old->first);
    if (!current->second.has_value()) ++current;
    for (auto version = versions.begin(); version != current; ++version) {
      bytes_ -= BytesOf(key->first, version->second);
    }
    versions.erase(versions.begin(), current);
    if (versions.empty()) keys_.erase(key);
  }
  changed_keys_.erase(changed_keys_.begin(), end);
  return absl::OkStatus();
}

absl::Status MemoryStore::SkipTo(raft::LogIndex applied, Revision revision) {
  JACO_CHECK(revision > revision_);
  revision_ = revision;
  return Compact(applied, revision);
}

}  // namespace jaco::kv
