#include "jaco/kv/rocksdb/row_finder.h"

#include <rocksdb/status.h>

#include <cstddef>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"

namespace jaco::kv {
namespace {

constexpr size_t kCachedBlocksMax = 8;

}  // namespace

absl::StatusOr<const Row*> RowFinder::Find(absl::string_view key) {
  absl::StatusOr<const Row*> row = FindRecent(key);
  if (row.ok() && view_.HasStoredAfter(at_) &&
      (*row == nullptr || (*row)->mod_revision > at_)) {
    row = FindReplaced(key);
  }
  if (!row.ok() || *row != nullptr) return row;
  return view_.db.Damage(
      absl::StrCat("a row of revision ", at_, " is missing"));
}

absl::StatusOr<const Row*> RowFinder::FindRecent(absl::string_view key) {
  if (const auto* row = view_.FindInLayers(key, After(at_)))
    return RowOrNull(*row);
  // A long list would evict the blocks that other requests need, and filling
  // the cache costs more than reading the files again.
  const size_t cached_bytes_max =
      kCachedBlocksMax * view_.db.sizes().block_bytes;
  const bool is_long = bytes_read_ > cached_bytes_max;
  if (latest_ == nullptr) {
    latest_ = view_.db.Iterate(
        Family::kLatest, range_.end, nullptr,
        is_long ? IteratorUse::kBulkLookups : IteratorUse::kLookups);
  }
  if (latest_->Valid() && latest_->key() < key) latest_->Next();
  if (!latest_->Valid() || latest_->key() < key) latest_->Seek(key);
  // A seek gives up only if it has not found the key itself.
  if (!latest_->Valid() && !latest_->status().IsIncomplete()) {
    const absl::Status status = view_.db.StatusOf(*latest_);
    if (!status.ok()) return status;
  }
  if (!latest_->Valid() || latest_->key() != key) return nullptr;
  if (!DecodeStoredRow(latest_->value(), &recent_)) {
    return view_.db.Damage("a row cannot be read");
  }
  bytes_read_ += latest_->value().size();
  if (!is_long && bytes_read_ > cached_bytes_max) latest_ = nullptr;
  return &recent_;
}

absl::StatusOr<const Row*> RowFinder::FindReplaced(absl::string_view key) {
  if (!changed_.has_value())
    changed_.emplace(view_.db, range_.end, view_.stored_end);
  changed_->Seek(key, After(at_));
  if (!changed_->FindUpTo(key)) {
    if (!changed_->status().ok()) return changed_->status();
    return nullptr;
  }
  auto before = view_.db.GetBefore(changed_->change());
  if (!before.ok()) return before.status();
  replaced_ = *std::move(before);
  return RowOrNull(replaced_);
}

}  // namespace jaco::kv
