#include "jaco/kv/disk_rows_iterator.h"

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
#include "jaco/kv/disk_rows_slice.h"

namespace jaco::kv {

RowsIterator::RowsIterator(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
                           std::optional<std::string> end,
                           const rocksdb::Snapshot* snapshot)
    : end_(std::move(end)) {
  rocksdb::ReadOptions options;
  // Otherwise RocksDB before 8.7 skips the rest of a level after a read error.
  options.ignore_range_deletions = true;
  // A copy reads everything once: what others read often stays in the cache.
  options.fill_cache = snapshot == nullptr;
  options.snapshot = snapshot;
  if (end_.has_value()) {
    end_slice_ = std::make_unique<rocksdb::Slice>(*end_);
    options.iterate_upper_bound = end_slice_.get();
  }
  iterator_.reset(db.NewIterator(options, family));
}

RowsIterator::~RowsIterator() = default;

void RowsIterator::Seek(absl::string_view key) {
  iterator_->Seek(SliceOf(key));
}

void RowsIterator::Next() { iterator_->Next(); }

bool RowsIterator::Valid() const { return iterator_->Valid(); }

rocksdb::Status RowsIterator::status() const { return iterator_->status(); }

absl::string_view RowsIterator::key() const { return ViewOf(iterator_->key()); }

absl::string_view RowsIterator::value() const {
  return ViewOf(iterator_->value());
}

}  // namespace jaco::kv
