#ifndef JACO_KV_ROW_CACHE_H_
#define JACO_KV_ROW_CACHE_H_

#include <cstddef>
#include <deque>
#include <optional>
#include <string>

#include "absl/types/span.h"
#include "jaco/kv/key_index.h"
#include "jaco/kv/rows.h"

namespace jaco::kv {

// Has the present rows of keys that are used again: RocksDB takes ten times as
// long, even for blocks that it has in memory. The key that came first goes
// first, so that no hash decides what a simulated run reads.
class RowCache {
 public:
  explicit RowCache(size_t bytes_max) : bytes_max_(bytes_max) {}
  RowCache(const RowCache&) = delete;
  RowCache& operator=(const RowCache&) = delete;

  // nullptr: it is not known here. The row lasts until the next change.
  const std::optional<Row>* Find(const HashedKey& key) const {
    const Entry* entry = index_.Find(key);
    return entry == nullptr ? nullptr : &entry->now;
  }
  void Prefetch(absl::Span<const HashedKey> keys) const {
    index_.Prefetch(keys);
  }

  // The key has this row from now on. One that is not here comes only if it
  // `is_wanted`.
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
    // A value keeps its memory, unless that would be too much.
    if (ValueBytes(now) < ValueBytes(entry->now)) entry->now.reset();
    entry->now = now;
    bytes_ += entry->bytes();
  }

  // Forgets rows until the rest is within the limit.
  void Trim() {
    for (; bytes_ > bytes_max_; entries_.pop_front()) {
      bytes_ -= entries_.front().bytes();
      index_.Remove(HashedKey(entries_.front().key));
    }
  }

 private:
  // A larger one takes longer to copy than to find.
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

#endif  // JACO_KV_ROW_CACHE_H_
