#include "jaco/kv/rocksdb/rocksdb_store_iterator.h"

#include <rocksdb/db.h>
#include <rocksdb/iterator.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/kv/rocksdb/rocksdb_store_slice.h"
#include "jaco/storage/rocksdb_options.h"

namespace jaco::kv {

FamilyIterator::FamilyIterator(rocksdb::DB& db,
                               rocksdb::ColumnFamilyHandle* family,
                               std::optional<std::string> end,
                               const rocksdb::Snapshot* snapshot,
                               IteratorUse use)
    : end_(std::move(end)) {
  rocksdb::ReadOptions options = storage::ScanOptions();
  options.fill_cache =
      use == IteratorUse::kScan || use == IteratorUse::kLookups;
  if (use == IteratorUse::kLookups || use == IteratorUse::kBulkLookups) {
    constexpr int kSkippedRowsMax = 16;  // About the cost of a seek.
    options.max_skippable_internal_keys = kSkippedRowsMax;
  }
  options.snapshot = snapshot;
  if (end_.has_value()) {
    end_slice_ = std::make_unique<rocksdb::Slice>(*end_);
    options.iterate_upper_bound = end_slice_.get();
  }
  iterator_.reset(db.NewIterator(options, family));
}

FamilyIterator::~FamilyIterator() = default;

void FamilyIterator::Seek(absl::string_view key) {
  iterator_->Seek(SliceOf(key));
}

void FamilyIterator::Next() { iterator_->Next(); }

bool FamilyIterator::Valid() const { return iterator_->Valid(); }

rocksdb::Status FamilyIterator::status() const { return iterator_->status(); }

absl::string_view FamilyIterator::key() const {
  return ViewOf(iterator_->key());
}

absl::string_view FamilyIterator::value() const {
  return ViewOf(iterator_->value());
}

}  // namespace jaco::kv
