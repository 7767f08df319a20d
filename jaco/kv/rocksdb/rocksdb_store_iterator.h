#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_ITERATOR_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_ITERATOR_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
class Iterator;
class Slice;
class Snapshot;
class Status;
}  // namespace rocksdb

namespace jaco::kv {

enum class IteratorUse {
  kScan,
  // Reads everything once, and so must not evict frequently used blocks.
  kOnePass,
  // Finds known keys. Instead of stepping over many deleted rows, the iterator
  // gives up with the status Incomplete. It can then seek again.
  kLookups,
  // Like kLookups, but leaves the cache alone, like kOnePass.
  kBulkLookups,
};

// Iterates over one RocksDB column family in key order.
class FamilyIterator {
 public:
  // `db`, `family` and `snapshot` must outlive the iterator. `snapshot` may be
  // nullptr.
  FamilyIterator(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
                 std::optional<std::string> end,
                 const rocksdb::Snapshot* snapshot, IteratorUse use);
  ~FamilyIterator();

  FamilyIterator(const FamilyIterator&) = delete;
  FamilyIterator& operator=(const FamilyIterator&) = delete;

  // Positions at the first row whose key is >= `key`.
  void Seek(absl::string_view key);
  void Next();
  // Returns false at the end or after an error.
  bool Valid() const;
  rocksdb::Status status() const;

  // The results are valid until the iterator moves.
  absl::string_view key() const;
  absl::string_view value() const;

 private:
  const std::optional<std::string> end_;
  // `iterator_` points to this upper bound.
  std::unique_ptr<rocksdb::Slice> end_slice_;
  std::unique_ptr<rocksdb::Iterator> iterator_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_ITERATOR_H_
