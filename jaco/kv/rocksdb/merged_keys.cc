#include "jaco/kv/rocksdb/merged_keys.h"

#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"

namespace jaco::kv {

MergedKeys::MergedKeys(const LayeredView& view, const KeyRange& range,
                       Revision since, FamilyIterator& latest)
    : view_(view), range_(range), latest_(latest) {
  if (view.HasStoredAfter(since)) {
    changed_.emplace(view.db, range.end, view.stored_end);
    changed_->Seek(range.begin, After(since));
  }
  for (MemoryLayer* layer : view.layers) {
    const MemoryLayer::Entries& entries = layer->Sorted();
    layers_.push_back(
        {entries.lower_bound(absl::string_view(range.begin)), entries.end()});
  }
}

// A failed cursor must not be treated as finished, or the iteration would
// continue without its keys.
absl::StatusOr<bool> MergedKeys::Next() {
  if (has_key_) PassKey();
  has_key_ = FindKey();
  absl::Status status;
  if (!latest_.Valid()) status = view_.db.StatusOf(latest_);
  if (changed_.has_value()) status.Update(changed_->status());
  if (!status.ok()) return status;
  return has_key_;
}

void MergedKeys::PassKey() {
  if (latest_.Valid() && latest_.key() == key_) latest_.Next();
  if (is_changed_ && changed_->FindUpTo(key_)) changed_->SkipKey();
  for (auto& [next, end] : layers_) {
    if (next != end && (*next)->key == key_) ++next;
  }
}

bool MergedKeys::FindKey() {
  std::optional<absl::string_view> smallest;
  if (latest_.Valid()) smallest = latest_.key();
  for (const auto& [next, end] : layers_) {
    if (next == end) continue;
    const absl::string_view key = (*next)->key;
    if (!smallest.has_value() || key < *smallest) smallest = key;
  }
  is_changed_ = changed_.has_value() && changed_->FindUpTo(smallest);
  if (is_changed_) smallest = changed_->key();
  if (!smallest.has_value()) return false;
  if (range_.end.has_value() && *smallest >= *range_.end) return false;
  key_.assign(smallest->data(), smallest->size());
  return true;
}

absl::StatusOr<const Row*> MergedKeys::RecentRow(Place end) {
  JACO_CHECK(has_key_);
  if (const auto* row = view_.FindInLayers(key_, end)) return RowOrNull(*row);
  if (!latest_.Valid() || latest_.key() != key_) return nullptr;
  if (!DecodeStoredRow(latest_.value(), &row_)) {
    return view_.db.Damage("a row cannot be read");
  }
  return &row_;
}

}  // namespace jaco::kv
