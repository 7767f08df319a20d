#ifndef JACO_KV_ROCKSDB_KEY_INDEX_H_
#define JACO_KV_ROCKSDB_KEY_INDEX_H_

#include <algorithm>
#include <cstddef>
#include <optional>

#include "absl/container/flat_hash_set.h"
#include "absl/container/inlined_vector.h"
#include "absl/hash/hash.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// A key with its precomputed hash, which is valid for every KeyIndex.
struct HashedKey {
  explicit HashedKey(absl::string_view key)
      : hash(absl::Hash<absl::string_view>()(key)), text(key) {}

  size_t hash;
  absl::string_view text;
};

inline size_t ValueBytes(const std::optional<Row>& row) {
  return row.has_value() ? row->value.size() : 0;
}

// Prefetches `size` bytes, or at most the first 512, into the CPU cache. Cache
// misses account for most of the time of a write.
inline void PrefetchBytes(const void* begin, size_t size) {
  constexpr size_t kLineBytes = 64;
  constexpr size_t kBytesMax = 512;
  const char* bytes = static_cast<const char*>(begin);
  size = std::min(size, kBytesMax);
  for (size_t at = 0; at < size; at += kLineBytes)
    __builtin_prefetch(bytes + at);
  __builtin_prefetch(bytes + size);
  // Without this, g++ removes calls to a function that only prefetches.
  asm volatile("");
}

inline void PrefetchValue(const std::optional<Row>& row) {
  if (row.has_value()) PrefetchBytes(row->value.data(), row->value.size());
}

// A hash index of entries that it does not own. `Entry` must have the members
// `key` and `now` (its row).
template <typename Entry>
class KeyIndex {
 public:
  static constexpr size_t kBytesEach = 2 * sizeof(size_t);

  // Returns the entry for `key`, or nullptr if there is none.
  Entry* Find(const HashedKey& key) const {
    const auto found = slots_.find(key);
    return found == slots_.end() ? nullptr : found->entry;
  }
  void Add(size_t hash, Entry* entry) { slots_.insert(Slot{hash, entry}); }
  void Remove(const HashedKey& key) { slots_.erase(key); }

  // Prefetches the entries of `keys` into the CPU cache, in parallel.
  void Prefetch(absl::Span<const HashedKey> keys) const {
    for (const HashedKey& key : keys) {
      slots_.prefetch(key);
      asm volatile("");
    }
    absl::InlinedVector<const Entry*, 128> entries;
    for (const HashedKey& key : keys) {
      const auto found = slots_.find(HashAlone{key.hash});
      if (found == slots_.end()) continue;
      entries.push_back(found->entry);
      PrefetchBytes(found->entry, sizeof(Entry));
    }
    for (const Entry* entry : entries) {
      PrefetchBytes(entry->key.data(), entry->key.size());
      PrefetchValue(entry->now);
    }
  }

 private:
  // The hash is stored with the pointer, so that growing the table does not
  // have to read keys scattered across memory.
  struct Slot {
    size_t hash;
    Entry* entry;
  };
  struct HashAlone {
    size_t hash;
  };
  struct Hash {
    using is_transparent = void;
    size_t operator()(const auto& slot) const { return slot.hash; }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const Slot& a, const Slot& b) const {
      return a.hash == b.hash && a.entry->key == b.entry->key;
    }
    bool operator()(const Slot& a, const HashedKey& b) const {
      return a.hash == b.hash && a.entry->key == b.text;
    }
    bool operator()(const Slot& a, HashAlone b) const {
      return a.hash == b.hash;
    }
  };

  absl::flat_hash_set<Slot, Hash, Equal> slots_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_KEY_INDEX_H_
