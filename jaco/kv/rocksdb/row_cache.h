#ifndef JACO_KV_ROCKSDB_ROW_CACHE_H_
#define JACO_KV_ROCKSDB_ROW_CACHE_H_

#include <cstddef>
#include <deque>
#include <optional>
#include <string>

#include "absl/types/span.h"
#include "jaco/kv/rocksdb/key_index.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Caches the latest rows of frequently used keys. A RocksDB lookup takes ten
// times as long, even when the block is in memory. Eviction is first in, first
// out, so that hash order cannot affect what a simulated run reads from disk.
class RowCache {
 public:
  explicit RowCache(size_t bytes_max) : bytes_max_(bytes_max) {}
  RowCache(const RowCache&) = delete;
  RowCache& operator=(const RowCache&) = delete;

  // Returns the cached row, or nullptr on a miss. The pointer is valid until
  // the cache is modified.
  const std::optional<Row>* Find(const HashedKey& key) const {
    const Entry* entry = index_.Find(key);
    return entry == nullptr ? nullptr : &entry->now;
  }
  void Prefetch(absl::Span<const HashedKey> keys) const {
    index_.Prefetch(keys);
  }

  // Updates the cached row of `key`. A key that is not cached is added only if
  // `is_wanted` is true.
  void Set(const HashedKey& key, const std::optional<Row>& now,
           bool is_wanted) {
    Entry* entry = index_.Find(key);
    if (entry != nullptr) {
      bytes_ -= entry->bytes();
    } else if (is_wanted && now.has_value() &&
               ValueBytes(now) <= kValueBytesMax) {
      entry = &entries_.emplace_back(Entry{.key = std::string(key.text)});
      index_.Add(key.hash, entry);
    } else {
      return;
    }
    entry->now = now;
    bytes_ += entry->bytes();
  }

  size_t bytes_max() const { return bytes_max_; }
  bool HasRoom() const { return bytes_ < bytes_max_; }

  // Evicts the oldest rows until the cache is within its size limit.
  void Trim() {
    for (; bytes_ > bytes_max_; entries_.pop_front()) {
      bytes_ -= entries_.front().bytes();
      index_.Remove(HashedKey(entries_.front().key));
    }
  }

 private:
  // The maximum size of a value that is added to the cache. A larger value
  // would evict many rows.
  static constexpr size_t kValueBytesMax = size_t{16} << 10;

  struct Entry {
    std::string key;
    std::optional<Row> now;

    size_t bytes() const {
      return sizeof(Entry) + key.size() + ValueBytes(now);
    }
  };

  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::deque<Entry> entries_;
  KeyIndex<Entry> index_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROW_CACHE_H_
